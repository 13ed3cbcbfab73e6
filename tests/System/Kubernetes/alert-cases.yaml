# Cases for promtool. Of five members, one stops after 20 minutes and two more after 40. Another release has no leader.
rule_files: [rules.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{namespace="shop", job="webetcd-members", pod="webetcd-0"}', values: 1x60}
      - {series: 'up{namespace="shop", job="webetcd-members", pod="webetcd-1"}', values: 1x60}
      - {series: 'up{namespace="shop", job="webetcd-members", pod="webetcd-2"}', values: 1x40 0x20}
      - {series: 'up{namespace="shop", job="webetcd-members", pod="webetcd-3"}', values: 1x40 0x20}
      - {series: 'up{namespace="shop", job="webetcd-members", pod="webetcd-4"}', values: 1x20 0x40}
      - {series: 'etcd_server_has_leader{namespace="shop", job="webetcd-members", pod="webetcd-0"}', values: 1x60}
      - {series: 'etcd_server_has_leader{namespace="shop", job="webetcd-members", pod="webetcd-1"}', values: 1x60}
      - {series: 'etcd_server_has_leader{namespace="shop", job="webetcd-members", pod="webetcd-2"}', values: 1x40 stale}
      - {series: 'etcd_server_has_leader{namespace="shop", job="webetcd-members", pod="webetcd-3"}', values: 1x40 stale}
      - {series: 'etcd_server_has_leader{namespace="shop", job="webetcd-members", pod="webetcd-4"}', values: 1x20 stale}
      - {series: 'etcd_server_has_leader{namespace="shop", job="other-members", pod="other-0"}', values: '0x60'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 19m
        exp_samples: []
      - expr: count by (alertname) (ALERTS)
        eval_time: 39m
        exp_samples:
          - {labels: '{alertname="EtcdMembersDown"}', value: 1}
      - expr: count by (alertname) (ALERTS)
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="EtcdMembersDown"}', value: 1}
          - {labels: '{alertname="EtcdInsufficientMembers"}', value: 1}
