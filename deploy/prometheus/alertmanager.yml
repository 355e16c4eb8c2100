# Mails the alerts of alerts.yml, and their end. A critical one holds back the lesser ones of its node.
global:
  smtp_smarthost: mail.example.com:587
  smtp_from: balsa@example.com
  smtp_require_tls: true
  # smtp_auth_username: balsa
  # smtp_auth_password_file: smtp-password

route:
  receiver: operators
  group_by: [job, alertname]
  group_wait: 15s

inhibit_rules:
  - source_matchers: [severity = critical]
    target_matchers: [severity != critical]
    equal: [job, instance]

receivers:
  - name: operators
    email_configs:
      - to: operators@example.com
        send_resolved: true
