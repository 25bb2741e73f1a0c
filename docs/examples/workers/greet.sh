#!/bin/sh
# A job for: thalweg work work --exec ./greet.sh
# The variables come on standard input, and what is printed becomes variables. An exit code other than 0 fails the job.
exec jq '{greeting: ("Hello, " + .name)}'
