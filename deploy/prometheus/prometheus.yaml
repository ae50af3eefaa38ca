# A Prometheus configuration for the cluster of `weir up`. For another cluster, list the `http` address of every node.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: weir
    static_configs:
      - targets: ['127.0.0.1:7301', '127.0.0.1:7302', '127.0.0.1:7303'] # brokers
      - targets: ['127.0.0.1:7401', '127.0.0.1:7402', '127.0.0.1:7403'] # controllers
