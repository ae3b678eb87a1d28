# A group of three with Prometheus and Grafana. It needs a file `password` beside this one; docs/deployment.md has the commands.
name: tessera

x-member: &member
  build: ../..
  command: [/etc/tessera/tessera.conf, --pidfile, /tmp/tessera.pid]
  user: '999:999'
  # The server stays within this. It follows from maxmemory and cores in tessera.conf (docs/sizing.md).
  mem_limit: 1536m
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  # The health check ends a stuck server, so that it is restarted. It could not kill process 1.
  init: true
  restart: unless-stopped
  stop_grace_period: 5m
  secrets: [password]
  configs:
    - { source: tessera, target: /etc/tessera/tessera.conf }
    - { source: healthcheck, target: /etc/tessera/healthcheck.sh }
  # Other services reach any member by this name.
  networks: { default: { aliases: [tessera] } }
  healthcheck:
    test: [CMD, bash, /etc/tessera/healthcheck.sh, '8080', /tmp/tessera.pid]
    timeout: 10s
    interval: 5s
    start_period: 1m

services:
  tessera-1:
    <<: *member
    volumes: ['data-1:/data']
    ports: ['127.0.0.1:6379:6379', '127.0.0.1:8080:8080']
  tessera-2:
    <<: *member
    volumes: ['data-2:/data']
    ports: ['127.0.0.1:6380:6379', '127.0.0.1:8081:8080']
  tessera-3:
    <<: *member
    volumes: ['data-3:/data']
    ports: ['127.0.0.1:6381:6379', '127.0.0.1:8082:8080']

  prometheus:
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    secrets: [password]
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../monitoring/alerts.yml:/etc/prometheus/alerts.yml:ro
      - prometheus:/prometheus

  grafana:
    image: grafana/grafana:12.1.0
    restart: unless-stopped
    secrets: [password]
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/password
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/tessera.json
      GF_ANALYTICS_REPORTING_ENABLED: 'false'
      GF_ANALYTICS_CHECK_FOR_UPDATES: 'false'
      GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES: 'false'
    volumes:
      - ./grafana-source.yml:/etc/grafana/provisioning/datasources/prometheus.yml:ro
      - ./grafana-dashboards.yml:/etc/grafana/provisioning/dashboards/tessera.yml:ro
      - ../monitoring/dashboard.json:/etc/grafana/dashboards/tessera.json:ro
      - grafana:/var/lib/grafana
    ports: ['127.0.0.1:3000:3000']

configs:
  tessera: { file: ./tessera.conf }
  healthcheck: { file: ./healthcheck.sh }

secrets:
  password: { file: ./password }

volumes: { data-1: {}, data-2: {}, data-3: {}, prometheus: {}, grafana: {} }
