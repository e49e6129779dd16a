"""Random choices that are biased differently in each script."""


class Preferences:
    """Chooses one of its arguments.  A rare form of statement thus recurs in some scripts."""

    def __init__(self, random):
        self.random = random
        self.weights = {}       # by the number of options

    def __call__(self, *options):
        if len(options) not in self.weights:
            self.weights[len(options)] = [self.random.choice([1, 1, 1, len(options)]) for _ in options]
        return self.random.choices(options, self.weights[len(options)])[0]
