name: nightly-report
