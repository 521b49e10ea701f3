# Prometheus alerts for Ringlet nodes. Each node evaluates its own health; `ringlet status` and /api/v1/health explain each finding.
groups:
  - name: ringlet
    rules:
      - alert: RingletDown
        expr: up{job="ringlet"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is not responding."
      - alert: RingletNotHealthy
        expr: ringlet_healthy == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is not healthy."
          description: "Run 'ringlet status' on that node to see the cause and the fix."
      - alert: RingletFinding
        expr: ringlet_finding{code!="clock_untrusted"} == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.code }}"
          description: "Run 'ringlet status' on that node, or open http://{{ $labels.instance }}/#/manual/troubleshooting/{{ $labels.code }}"
      - alert: RingletDiskFullSoon
        expr: predict_linear(ringlet_disk_free_bytes[6h], 3 * 86400) < 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within three days at the current rate."
      - alert: RingletErrors
        expr: >
          sum by (instance) (rate(ringlet_statement_errors_total{error!="invalid"}[5m]))
          > 0.01 * sum by (instance) (rate(ringlet_statement_seconds_count[5m]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "More than 1 % of statements fail on {{ $labels.instance }}."
      - alert: RingletSlow
        expr: histogram_quantile(0.99, sum by (instance, kind, le) (rate(ringlet_statement_seconds_bucket{kind!="other"}[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The p99 latency of {{ $labels.kind }} statements is above one second on {{ $labels.instance }}."
