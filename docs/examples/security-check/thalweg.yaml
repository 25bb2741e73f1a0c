name: security-check
