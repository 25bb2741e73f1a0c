# Three nodes and a runner on one machine. The steps are in docs/guides/cluster.md.

x-container: &container
  image: ${THALWEG_IMAGE:-thalweg:0.6.0}
  restart: unless-stopped
  init: true
  read_only: true
  tmpfs: ["/tmp:mode=1777"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # A stopping runner finishes its jobs, which have an hour unless a step sets a timeout.
  stop_grace_period: 65m
  ulimits:
    nofile: {soft: 65536, hard: 65536}

x-node: &node
  <<: *container
  entrypoint: [thalweg-node]
  command:
    - --secrets-key-file=/etc/thalweg/secrets.key
    - --backup-dir=/var/backups/thalweg
    - --backup-key-file=/etc/thalweg/backup.key
  environment:
    # FOUND=yes only for the first start.
    THALWEG_FIRST_MEMBERS: ${FOUND:+1=node1:9301,2=node2:9301,3=node3:9301}
    THALWEG_URL: https://node1:8080,https://node2:8080,https://node3:8080
    THALWEG_CA_FILE: /etc/thalweg/certs/ca.pem
  healthcheck:
    test: [CMD, thalweg-node, ready]
    interval: 10s
    timeout: 5s
    start_period: 60s

services:
  node1:
    <<: *node
    ports: ["127.0.0.1:8081:8080"]
    volumes:
      - data1:/var/lib/thalweg
      - backups1:/var/backups/thalweg
      - ./certs/node1:/etc/thalweg/certs:ro
      - ./certs/secrets.key:/etc/thalweg/secrets.key:ro
      - ./certs/backup.key:/etc/thalweg/backup.key:ro
  node2:
    <<: *node
    ports: ["127.0.0.1:8082:8080"]
    volumes:
      - data2:/var/lib/thalweg
      - backups2:/var/backups/thalweg
      - ./certs/node2:/etc/thalweg/certs:ro
      - ./certs/secrets.key:/etc/thalweg/secrets.key:ro
      - ./certs/backup.key:/etc/thalweg/backup.key:ro
  node3:
    <<: *node
    ports: ["127.0.0.1:8083:8080"]
    volumes:
      - data3:/var/lib/thalweg
      - backups3:/var/backups/thalweg
      - ./certs/node3:/etc/thalweg/certs:ro
      - ./certs/secrets.key:/etc/thalweg/secrets.key:ro
      - ./certs/backup.key:/etc/thalweg/backup.key:ro
  runner:
    <<: *container
    entrypoint: [thalweg, runner]
    # Add --allow-host for each server that jobs may reach.
    command: [--allow-folder, /var/lib/thalweg, --metrics-file, /tmp/metrics]
    environment:
      THALWEG_URL: https://node1:8080,https://node2:8080,https://node3:8080
      THALWEG_CA_FILE: /etc/thalweg/ca.pem
      THALWEG_TOKEN: ${RUNNER_TOKEN:-}
    depends_on: [node1, node2, node3]
    healthcheck:
      test: [CMD, sh, -c, "test $$(($$(date +%s) - $$(stat -c %Y /tmp/metrics))) -lt 60"]
      interval: 30s
    volumes:
      - files:/var/lib/thalweg
      - ./certs/node1/ca.pem:/etc/thalweg/ca.pem:ro

volumes:
  data1:
  data2:
  data3:
  backups1:
  backups2:
  backups3:
  files:
