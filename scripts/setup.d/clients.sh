# shellcheck shell=bash
# Real HTTP clients: h2load, Node.js, and Apache's HttpClient 5 with a compiler for its test.
packages+=(nghttp2-client nodejs libhttpclient5-java default-jdk-headless)
# The independent parser that judges ours for HTTP/1.1.
python_packages+=(h11==0.16.0)
