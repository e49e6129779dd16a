"""A randomized test of the history of ordinary tables; see __main__.py."""
