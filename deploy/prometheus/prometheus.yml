# The nodes need `http-port 8001` and a user: ACL SETUSER prometheus on >PASSWORD +info
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

alerting:
  alertmanagers:
    - static_configs:
        - targets: ["127.0.0.1:9093"]

scrape_configs:
  - job_name: balsa
    basic_auth:
      username: prometheus
      password_file: balsa-password
    static_configs:
      - targets: ["10.0.0.1:8001", "10.0.0.2:8001", "10.0.0.3:8001"]
