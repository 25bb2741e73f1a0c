#!/bin/sh
# Works on jobs of the type "work" with nothing but curl and jq.
# THALWEG_URL names one server. THALWEG_TOKEN is for a login, CURL_CA_BUNDLE for your own certificate authority.
set -eu

post() {
    curl --silent --show-error --fail --retry 5 --retry-connrefused --json "$2" \
        ${THALWEG_TOKEN:+--oauth2-bearer "$THALWEG_TOKEN"} "${THALWEG_URL:-http://127.0.0.1:8080}/v2/$1"
}

while true; do
    # Waits up to 20 s for a job. The job is then ours for 30 s; after that another worker gets it.
    jobs=$(post jobs/activation '{"type": "work", "maxJobsToActivate": 1, "timeout": 30000, "requestTimeout": 20000}')
    job=$(printf %s "$jobs" | jq --compact-output '.jobs[0] // empty')
    [ -n "$job" ] || continue
    key=$(printf %s "$job" | jq --raw-output .jobKey)
    result=$(printf %s "$job" | jq '{variables: {greeting: ("Hello, " + .variables.name)}}')
    post "jobs/$key/completion" "$result" || echo "job $key was not completed" >&2
done
