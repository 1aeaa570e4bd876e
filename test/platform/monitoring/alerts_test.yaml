# Unit tests of the alerts, for "promtool test rules".
rule_files: [../../../charts/muster/files/monitoring/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: no metrics are scraped
    interval: 1m
    input_series: []
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="MusterSchedulerDown",alertstate="firing",severity="critical"}', value: 1}

  - name: waiting gangs fire no alert
    interval: 1m
    input_series: &healthy
      - {series: 'muster_scheduler_held_pods{instance="a"}', values: 0x120}
      - {series: 'muster_scheduler_held_pods{instance="b"}', values: 0x120}
      - {series: 'muster_scheduler_gangs{instance="a",phase="Waiting"}', values: 3x120}
      - {series: 'muster_scheduler_step_seconds_sum{instance="a",event="PodSet"}', values: 0+6x120}
      - {series: 'muster_scheduler_api_writes_total{instance="a",resource="pods/binding",code="201"}', values: 0+600x120}
      - {series: 'muster_scheduler_api_writes_total{instance="a",resource="pods/eviction",code="429"}', values: 0+600x120}
      - {series: 'muster_scheduler_queue_gangs{instance="a",queue="nlp",verdict="NoRoom"}', values: 3x120}
      - {series: 'muster_scheduler_queue_pending{instance="a",queue="nlp",resource="cpu"}', values: 9x120}
      - {series: 'muster_scheduler_queue_used{instance="a",queue="nlp",resource="cpu"}', values: 8x120}
      - {series: 'muster_scheduler_queue_guaranteed{instance="a",queue="nlp",resource="cpu"}', values: 8x120}
      - {series: 'leader_election_master_status{instance="o",name="muster-operators"}', values: 1x120}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 2h, exp_samples: []}

  - name: replicas run without a leader
    interval: 1m
    input_series:
      - {series: 'muster_scheduler_held_pods{instance="a"}', values: 0x60}
      - {series: 'leader_election_master_status{name="muster-operators"}', values: 1x20 0x40}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 1h
        exp_samples:
          - {labels: 'ALERTS{alertname="MusterSchedulerNotLeading",alertstate="firing",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterOperatorsDown",alertstate="firing",severity="critical"}', value: 1}

  - name: the operators are gone
    interval: 1m
    input_series:
      - {series: 'muster_scheduler_held_pods{instance="a"}', values: 0x90}
      - {series: 'muster_scheduler_gangs{instance="a",phase="Started"}', values: 0x90}
      - {series: 'leader_election_master_status{name="muster-operators"}', values: 1x10}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 90m
        exp_samples:
          - {labels: 'ALERTS{alertname="MusterOperatorsDown",alertstate="firing",severity="critical"}', value: 1}

  - name: problems that need an administrator
    interval: 1m
    input_series:
      - {series: 'muster_scheduler_held_pods{instance="a"}', values: 0x120}
      - {series: 'muster_scheduler_gangs{instance="a",phase="Waiting"}', values: 3x120}
      - {series: 'muster_scheduler_step_seconds_sum{instance="a",event="Tick"}', values: 0+58x120}
      - {series: 'muster_scheduler_api_writes_total{instance="a",resource="reservations",code="403"}', values: 0+60x120}
      - {series: 'muster_scheduler_queue_gangs{instance="a",queue="nlp",verdict="TooBig"}', values: 1x120}
      - {series: 'muster_scheduler_queue_gangs{instance="a",queue="nlp",verdict="BackedOff"}', values: 1x120}
      - {series: 'muster_scheduler_queue_gangs{instance="a",queue="cv",verdict="Kept"}', values: 1x120}
      - {series: 'muster_scheduler_queue_pending{instance="a",queue="nlp",resource="cpu"}', values: 9x120}
      - {series: 'muster_scheduler_queue_used{instance="a",queue="nlp",resource="cpu"}', values: 4x120}
      - {series: 'muster_scheduler_queue_guaranteed{instance="a",queue="nlp",resource="cpu"}', values: 8x120}
      - {series: 'muster_scheduler_queue_pending{instance="a",queue="limited",resource="cpu"}', values: 9x120}
      - {series: 'muster_scheduler_queue_used{instance="a",queue="limited",resource="cpu"}', values: 4x120}
      - {series: 'muster_scheduler_queue_guaranteed{instance="a",queue="limited",resource="cpu"}', values: 8x120}
      - {series: 'muster_scheduler_queue_gangs{instance="a",queue="limited",verdict="AtLimit"}', values: 1x120}
      - {series: 'muster_scheduler_queue_budget_used_ratio{instance="a",queue="nlp"}', values: 0.8x120}
      - {series: 'muster_scheduler_queue_budget_used_ratio{instance="a",queue="cv"}', values: 0.79x120}
      - {series: 'spark_application_failed_submission_count{instance="o"}', values: 0+1x120}
      - {series: 'muster_api_history_lag_seconds{instance="h"}', values: 0+60x120}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 2h
        exp_samples:
          - {labels: 'ALERTS{alertname="MusterSchedulerBusy",alertstate="firing",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterWritesFail",alertstate="firing",code="403",resource="reservations",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterGangsCantStart",alertstate="firing",queue="nlp",severity="info",verdict="TooBig"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterPodsNeverAppear",alertstate="firing",queue="nlp",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterQueueBudgetNearlyUsed",alertstate="firing",queue="nlp",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterQueueBelowGuarantee",alertstate="firing",instance="a",queue="nlp",resource="cpu",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterEvictionsRefused",alertstate="firing",queue="cv",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterSubmissionsFail",alertstate="firing",severity="info"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterHistoryNotWritten",alertstate="firing",severity="warning"}', value: 1}

  - name: unhealthy and unused GPUs
    interval: 1m
    input_series:
      - {series: 'muster_scheduler_held_pods{instance="a"}', values: 0x180}
      - {series: 'muster_scheduler_gangs{instance="a",phase="Started"}', values: 0x180}
      - {series: 'muster_gpu_health{Hostname="n",gpu="3",state="Unhealthy"}', values: 1x180}
      - {series: 'muster_gpu_health{Hostname="n",gpu="4",state="Unhealthy"}', values: 0x180}
      - {series: 'muster_component_ready_pods{component="down"}', values: 0x180}
      - {series: 'muster_component_desired_pods{component="down"}', values: 1x180}
      - {series: 'muster_component_ready_pods{component="half"}', values: 1x180}
      - {series: 'muster_component_desired_pods{component="half"}', values: 2x180}
      - {series: 'muster_component_claim_info{claim="muster/data"}', values: 1x180}
      - {series: 'kubelet_volume_stats_used_bytes{namespace="muster",persistentvolumeclaim="data"}', values: 95x180}
      - {series: 'kubelet_volume_stats_capacity_bytes{namespace="muster",persistentvolumeclaim="data"}', values: 100x180}
      - {series: 'kubelet_volume_stats_used_bytes{namespace="team-a",persistentvolumeclaim="data"}', values: 95x180}
      - {series: 'kubelet_volume_stats_capacity_bytes{namespace="team-a",persistentvolumeclaim="data"}', values: 100x180}
      - {series: 'muster_registry_requests_total{code="503"}', values: 0+1x180}
      - {series: 'muster_logs_dropped_bytes_total{reason="daily_limit"}', values: 0+1x180}
      - {series: 'muster_workload_series_limit_reached{namespace="team-a"}', values: 1x180}
      - {series: 'muster_quarantine_nodes{state="quarantined"}', values: 1x180}
      - {series: 'muster_quarantine_nodes{state="over_limit"}', values: 1x180}
      - {series: 'DCGM_FI_DEV_GPU_UTIL{Hostname="n",gpu="0",namespace="team-a",pod="left-open"}', values: 0x180}
      - {series: 'DCGM_FI_DEV_GPU_UTIL{Hostname="n",gpu="1",namespace="team-a",pod="busy"}', values: 50x180}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 3h
        exp_samples:
          - {labels: 'ALERTS{alertname="MusterGPUUnhealthy",alertstate="firing",Hostname="n",gpu="3",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterComponentDown",alertstate="firing",component="down",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterComponentDegraded",alertstate="firing",component="half",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterVolumeFull",alertstate="firing",claim="muster/data",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterRegistryFails",alertstate="firing",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterLogsDropped",alertstate="firing",reason="daily_limit",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterSeriesLimitReached",alertstate="firing",namespace="team-a",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterNodesQuarantined",alertstate="firing",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterQuarantineLimitReached",alertstate="firing",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="MusterGPUNotUsed",alertstate="firing",namespace="team-a",pod="left-open",severity="info"}', value: 1}
