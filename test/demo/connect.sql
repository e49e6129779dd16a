-- With STORE=s3, gives the foreign server :server its endpoint and credentials.
\if :s3
\getenv endpoint S3_ENDPOINT
\getenv region S3_REGION
\getenv key S3_ACCESS_KEY_ID
\getenv secret S3_SECRET_ACCESS_KEY
ALTER SERVER :server OPTIONS (endpoint :'endpoint', region :'region');
CREATE USER MAPPING FOR CURRENT_USER SERVER :server
    OPTIONS (access_key_id :'key', secret_access_key :'secret');
\endif
