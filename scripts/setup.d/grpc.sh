# shellcheck shell=bash
# Camunda 8's clients, and an HTTP/2 library for requests that they would not send.
python_packages+=(pyzeebe==4.7.0 grpcio==1.86.1 camunda-orchestration-sdk==10.0.1 h2==4.3.0)
# For scripts/generate-protobuf, and to judge our reader and writer of messages.
packages+=(protobuf-compiler)
python_packages+=(protobuf==6.33.6)
