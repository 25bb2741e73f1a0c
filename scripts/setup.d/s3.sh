# shellcheck shell=bash
# An S3 server. The long tests use SeaweedFS instead if `weed` is in the PATH.
python_packages+=("moto[s3]==5.2.1" Flask==3.1.3 flask-cors==6.0.2)
