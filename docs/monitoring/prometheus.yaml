rule_files: [alerts.yaml]
scrape_configs:
  - job_name: coffer
    scrape_interval: 30s
    static_configs:
      - targets: ["127.0.0.1:9001"]
