global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: tessera
    authorization: { credentials_file: /run/secrets/password }
    static_configs:
      - targets: ['tessera-1:8080', 'tessera-2:8080', 'tessera-3:8080']
