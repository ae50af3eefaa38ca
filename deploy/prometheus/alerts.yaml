# Prometheus alerting rules for Weir. They expect one scrape job per cluster, with any name, that covers all of its
# brokers and controllers. `runbook` is a page of the manual, which is also part of the package and of the image.
groups:
  - name: weir-nodes
    rules:
      # Nodes that are down export nothing, and service discovery may drop them, so the past day tells what should exist.
      - alert: WeirClusterDown
        expr: count by (job, kind) (max_over_time(weir_node_info[1d])) unless count by (job, kind) (weir_node_info)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: All brokers or all controllers of a cluster are down.
          description: Prometheus cannot scrape any {{ $labels.kind }} of {{ $labels.job }}.
          next_step: Run `weir cluster health`, and start the controllers and the brokers.
          runbook: docs/troubleshooting.md#a-node-does-not-start

      # Takes over from WeirClusterDown if Prometheus has no history, or the outage lasts for more than a day.
      - alert: WeirMetricsAbsent
        expr: absent_over_time(weir_node_info[1d])
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Prometheus has no metrics from any node.
          description: Either every node is down, or no scrape job reaches them.
          next_step: Run `weir cluster health`, and check the targets of Prometheus.
          runbook: docs/troubleshooting.md#a-node-does-not-start

      - alert: WeirNodeDown
        expr: up == 0 and on (job) max_over_time(weir_node_info[1d])
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Prometheus cannot scrape a node.
          description: '{{ $labels.instance }} of {{ $labels.job }} does not respond.'
          next_step: Start the node, or read its log to see why it exits.
          runbook: docs/troubleshooting.md#a-node-does-not-start

      - alert: WeirNodeNotReady
        expr: weir_node_ready == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A node runs, but is not ready.
          description: '{{ $labels.instance }} of {{ $labels.job }} fails its readiness probe.'
          next_step: Read the node's `/status` and its log, and check that it can reach the controllers.
          runbook: docs/monitoring.md#liveness-and-readiness

      - alert: WeirNodeOverloaded
        expr: weir_nodejs_eventloop_lag_p99_seconds > 0.3
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A node's event loop is delayed by more than 0.3 s.
          description: >-
            The p99 delay on {{ $labels.instance }} is {{ $value | humanizeDuration }}. By default, a broker is fenced
            after 0.7 s without a heartbeat.
          next_step: Give the node a full CPU core without throttling, or add brokers.
          runbook: docs/operations.md#throughput-tuning

      - alert: WeirFileDescriptorsLow
        expr: weir_process_open_fds / weir_process_max_fds > 0.9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A node uses more than 90% of its file descriptors.
          description: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its open file limit.'
          next_step: Raise the open file limit, and restart the node.
          runbook: docs/troubleshooting.md#too-many-open-files

      - alert: WeirConnectionsNearLimit
        expr: weir_kafka_connection_limit_ratio > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Kafka clients use more than 80% of a connection limit.
          description: '{{ $labels.instance }} is at {{ $value | humanizePercentage }} of its connection limit.'
          next_step: Raise the open file limit, `memory.budget.bytes`, `max.connections` or `max.connections.per.ip`.
          runbook: docs/troubleshooting.md#too-many-open-files

      - alert: WeirTableFull
        expr: max by (job, instance, table) (weir_table_limit_ratio) >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Clients have nearly filled a broker's table of producers, groups or other state.
          description: Table {{ $labels.table }} on {{ $labels.instance }} is at {{ $value | humanizePercentage }} of its limit.
          next_step: Run `weir cluster health`, which names the cause.
          runbook: docs/reference/limits.md#tables

      - alert: WeirMemoryBudgetExhausted
        expr: max by (job, instance) (weir_memory_waiting) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Clients keep waiting for a broker's memory.
          description: '{{ $value }} requests wait for memory on {{ $labels.instance }}.'
          next_step: Look for stalled connections in the broker's log, or raise `memory.budget.bytes`.
          runbook: docs/reference/limits.md#memory

      - alert: WeirClockSkew
        expr: abs(weir_clock_skew_ms) > 2000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A machine's clock differs from the cluster's time.
          description: The clock of {{ $labels.instance }} is off by {{ $value | humanize }} ms.
          next_step: Check the time synchronization (NTP) of that machine.
          runbook: docs/monitoring.md#clocks

      - alert: WeirTimeNotAgreed
        expr: weir_clock_agreed == 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: A node has no agreed time, so nothing expires there and queues may wait.
          description: '{{ $labels.instance }} has not learned a time that most machines agree on.'
          next_step: Run `weir cluster health`, which names the nodes that are down and the clocks that differ.
          runbook: docs/monitoring.md#clocks

      - alert: WeirCertificateExpiring
        expr: weir_tls_certificate_days_left < 14 and on (job, instance) weir_node_info{tls_mode!="off"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A node's TLS certificate expires in less than 14 days.
          description: The certificate of {{ $labels.instance }} has {{ $value }} full days left.
          next_step: Renew the certificate. No restart is needed.
          runbook: docs/security.md#certificate-expiry-and-renewal

      - alert: WeirInternalErrors
        expr: increase(weir_internal_errors_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: A node has had an unexpected error.
          description: '{{ $labels.instance }} has logged an internal error in the last 15 minutes.'
          next_step: Find the stack trace in the node's log, and report it as a bug.
          runbook: docs/troubleshooting.md#internal-errors

  - name: weir-quorum
    rules:
      - alert: WeirNoActiveController
        expr: sum by (job) (weir_controller_active) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The cluster has no active controller.
          description: '{{ $labels.job }} cannot elect partition leaders or change its metadata.'
          next_step: Run `weir cluster health`, and start a majority of the controllers.
          runbook: docs/troubleshooting.md#no-active-controller

      - alert: WeirQuorumAtRisk
        expr: max by (job) (weir_quorum_failure_tolerance) == 0 and max by (job) (weir_raft_voters) > 2
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: The quorum would not survive another controller failure.
          description: Only a bare majority of the voters of {{ $labels.job }} is available.
          next_step: >-
            Run `weir quorum status`, and restore or replace the missing voters. Restart no other controller.
          runbook: docs/operations.md#adding-and-removing-controllers

      - alert: WeirControllerDown
        expr: max by (job, controller) (weir_quorum_member_up) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A controller does not respond to the active controller.
          description: Controller {{ $labels.controller }} of {{ $labels.job }} is down or unreachable.
          next_step: Start the controller, or replace it if its machine is lost.
          runbook: docs/operations.md#adding-and-removing-controllers

      - alert: WeirControllerBehind
        expr: max by (job, controller) (weir_quorum_member_lag_entries and weir_quorum_member_up == 1) > 100
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A running controller lacks more than 100 committed entries.
          description: Controller {{ $labels.controller }} of {{ $labels.job }} is {{ $value }} entries behind.
          next_step: Run `weir quorum status`, and check that controller's disk and network.
          runbook: docs/monitoring.md#cluster-health

      - alert: WeirFrequentElections
        expr: changes(max by (job) (weir_raft_term)[15m:1m]) > 5
        labels: { severity: warning }
        annotations:
          summary: The controllers have held more than 5 elections in 15 minutes.
          description: The Raft term of {{ $labels.job }} keeps changing.
          next_step: Check the controllers' CPU, disk latency and network, or raise `raft.election.timeout.ms`.
          runbook: docs/troubleshooting.md#no-active-controller

  - name: weir-replication
    rules:
      - alert: WeirUnacknowledgedDataLoss
        expr: max by (job) (weir_cluster_unacknowledged_data_losses) > 0
        labels: { severity: critical }
        annotations:
          summary: Committed records were lost.
          description: '{{ $value }} losses in {{ $labels.job }} have not been acknowledged.'
          next_step: >-
            Run `weir loss list`, export the records before the quarantine expires, and run `weir loss acknowledge`.
          runbook: docs/troubleshooting.md#data-loss

      - alert: WeirUnacknowledgedJobLoss
        expr: max by (job) (weir_cluster_unacknowledged_job_losses) > 0
        labels: { severity: critical }
        annotations:
          summary: Unfinished jobs were lost.
          description: '{{ $value }} losses of jobs in {{ $labels.job }} have not been acknowledged.'
          next_step: Run `weir loss list`, send the jobs again if they are needed, and run `weir loss acknowledge`.
          runbook: docs/operating-queues.md#lost-jobs

      - alert: WeirScheduleStalled
        expr: max by (job) (weir_cluster_stalled_schedules) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A schedule does not add its jobs.
          description: '{{ $value }} schedules of {{ $labels.job }} are stalled.'
          next_step: Run `weir schedule list`, which shows the cause.
          runbook: docs/schedules.md#stalled-schedules

      - alert: WeirLogConflict
        expr: max by (job) (weir_cluster_log_conflicts) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Followers have committed records that their leader lacks.
          description: '{{ $value }} replicas of {{ $labels.job }} do not replicate until a log is chosen.'
          next_step: Find them with `weir cluster health`. `weir explain TOPIC` shows the offsets and both choices.
          runbook: docs/troubleshooting.md#log-conflicts

      - alert: WeirPartitionsOffline
        expr: max by (job) (weir_cluster_leaderless_partitions) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Partitions have no leader.
          description: '{{ $value }} partitions of {{ $labels.job }} cannot be read or written.'
          next_step: >-
            Find them with `weir partition list --unhealthy`. `weir explain TOPIC` names the broker to start.
          runbook: docs/troubleshooting.md#offline-partitions

      - alert: WeirPartitionsUnderMinIsr
        expr: max by (job) (weir_cluster_under_min_isr_partitions) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Partitions have fewer in-sync replicas than `min.insync.replicas`.
          description: '{{ $value }} partitions of {{ $labels.job }} reject writes with acks=all.'
          next_step: >-
            Find them with `weir partition list --unhealthy`. `weir explain TOPIC` says why replicas are out of sync.
          runbook: docs/troubleshooting.md#under-replicated-partitions

      - alert: WeirPartitionsUnderReplicated
        expr: max by (job) (weir_cluster_under_replicated_partitions) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Partitions have replicas that are not in sync.
          description: '{{ $value }} partitions of {{ $labels.job }} are under-replicated.'
          next_step: Run `weir cluster health` to see which broker is down, full or disconnected.
          runbook: docs/troubleshooting.md#under-replicated-partitions

      - alert: WeirPartitionsStalled
        expr: weir_partitions_stalled > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Partitions have uncommitted records and commit none.
          description: '{{ $value }} replicas on {{ $labels.instance }} make no progress.'
          next_step: Check the brokers of these partitions for a disk that hangs, and stop that broker.
          runbook: docs/monitoring.md#cluster-health

      - alert: WeirBrokerFenced
        expr: max by (job, broker) (weir_cluster_broker_fenced) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A registered broker is fenced.
          description: Broker {{ $labels.broker }} of {{ $labels.job }} leads no partition and is in no ISR.
          next_step: Run `weir explain broker ID`. Start the broker, or decommission it if it will not return.
          runbook: docs/recovery.md#permanently-lost-broker

      - alert: WeirBrokersFlapping
        expr: sum by (job) (increase(weir_broker_fences_total[15m])) > 5
        labels: { severity: warning }
        annotations:
          summary: Brokers were fenced more than 5 times in 15 minutes.
          description: The brokers of {{ $labels.job }} keep losing their sessions.
          next_step: >-
            Search the controllers' logs for `fencing broker`, which gives the reason. Check for overload and packet
            loss.
          runbook: docs/troubleshooting.md#disconnected-brokers

      - alert: WeirBrokersDisconnected
        expr: weir_disconnected_brokers > 0 unless on (job) weir_cluster_broker_fenced == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Running brokers cannot reach each other.
          description: '{{ $labels.instance }} cannot reach {{ $value }} other brokers.'
          next_step: Run `weir cluster health` to see the pairs, and repair the network between them.
          runbook: docs/troubleshooting.md#disconnected-brokers

      - alert: WeirMovesStalled
        expr: max by (job) (weir_moves_stalled) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Partition moves cannot complete.
          description: '{{ $value }} moves of {{ $labels.job }} are stalled.'
          next_step: Run `weir partition moves`, which shows the cause of each stall.
          runbook: docs/operations.md#stalled-moves

  - name: weir-clients
    rules:
      - alert: WeirRequestErrors
        expr: |-
          sum by (job, protocol, api) (rate(weir_request_errors_total{
            error=~"UNKNOWN_SERVER_ERROR|KAFKA_STORAGE_ERROR|REQUEST_TIMED_OUT|NOT_ENOUGH_REPLICAS.*|(LEADER|COORDINATOR)_NOT_AVAILABLE"
          }[5m])) / sum by (job, protocol, api) (rate(weir_requests_total[5m])) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: More than 5% of the requests of an API fail because of the cluster.
          description: >-
            {{ $value | humanizePercentage }} of the {{ $labels.api }} requests to {{ $labels.job }} fail.
          next_step: Look up the error in `weir_request_errors_total`, and run `weir cluster health`.
          runbook: docs/monitoring.md#request-metrics

      - alert: WeirProduceLatencyHigh
        expr: histogram_quantile(0.99, rate(weir_produce_ms_bucket[5m])) > 500
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The p99 produce latency of a broker is above 500 ms.
          description: The p99 on {{ $labels.instance }} is {{ $value | humanize }} ms.
          next_step: Check the disks and CPUs of this broker and its followers.
          runbook: docs/operations.md#throughput-tuning

      - alert: WeirConsumerGroupLagging
        expr: max by (job, group, topic) (weir_group_lag_ms) / 1000 > 300
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A consumer group is more than 5 minutes behind.
          description: Group {{ $labels.group }} is {{ $value | humanizeDuration }} behind on {{ $labels.topic }}.
          next_step: Run `weir explain group GROUP` to see whether the group is stuck or slow.
          runbook: docs/troubleshooting.md#consumers-are-stuck-or-lagging

      - alert: WeirQueueLagging
        # A record that only waits for its retry is no backlog, so some records must also be ready.
        expr: >-
          max by (job, group, topic) (weir_queue_oldest_ms) / 1000 > 300
          and max by (job, group, topic) (weir_queue_jobs{state="ready"}) > 0
          unless on (job, group) weir_queue_paused == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A queue has ready records, and its oldest record is more than 5 minutes old.
          description: Queue {{ $labels.group }} is {{ $value | humanizeDuration }} behind on {{ $labels.topic }}.
          next_step: Run `weir explain queue QUEUE`.
          runbook: docs/operating-queues.md#counts

      - alert: WeirQueueRecordsExpiring
        expr: max by (job, group, topic) (weir_queue_expiring_jobs) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Retention will soon delete records that a queue has neither processed nor held.
          description: Queue {{ $labels.group }} is about to lose {{ $value }} records of {{ $labels.topic }}.
          next_step: Add workers, turn on `share.hold.enable` and `queue.hold.enable`, or raise the topic's retention.
          runbook: docs/operating-queues.md#retention

      - alert: WeirHoldLarge
        expr: max by (job, topic) (weir_log_hold_warning{reason="large"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Unfinished jobs keep so much disk space that their topic may soon reject writes.
          description: Topic {{ $labels.topic }} keeps a large part of a disk for unfinished jobs.
          next_step: Run `weir explain topic TOPIC` to find the queue, and finish its oldest jobs.
          runbook: docs/troubleshooting.md#held-records

      - alert: WeirHoldUnknown
        expr: max by (job, topic) (weir_log_hold_warning{reason="unknown"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A topic has not been cleaned up for 15 minutes, because its unfinished jobs are unknown.
          description: Topic {{ $labels.topic }} keeps all its records.
          next_step: Run `weir explain topic TOPIC`, and restore the group coordinators or finish the upgrade.
          runbook: docs/troubleshooting.md#held-records

      - alert: WeirHoldRejectsWrites
        expr: max by (job, topic) (weir_log_hold_warning{reason="rejecting"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: A topic rejects writes, because it keeps unfinished jobs while a disk is low on space.
          description: Topic {{ $labels.topic }} rejects writes.
          next_step: Run `weir explain topic TOPIC`, and release its holds or add disk space.
          runbook: docs/troubleshooting.md#held-records

      - alert: WeirDeadLettersBlocked
        expr: max by (job, group, topic) (weir_queue_blocked_dead_letters) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A queue cannot write to its dead-letter topic.
          description: Queue {{ $labels.group }} holds {{ $value }} failed records of {{ $labels.topic }}.
          next_step: Run `weir explain queue QUEUE` to see why the topic rejects them.
          runbook: docs/operating-queues.md#dead-letters

      - alert: WeirQueueJobsDiscarded
        expr: increase(weir_queue_jobs_discarded_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: A queue has discarded failed jobs.
          description: Queues on {{ $labels.instance }} have discarded {{ $value | humanize }} failed jobs in 15 minutes.
          next_step: Find the queue in the broker's log, and set `share.dead.jobs.keep=true` or name a dead-letter topic.
          runbook: docs/operating-queues.md#dead-letters

      - alert: WeirDeadJobsExpired
        expr: increase(weir_queue_dead_jobs_expired_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: Dead jobs were deleted before they were redriven or canceled.
          description: Queues on {{ $labels.instance }} have lost {{ $value | humanize }} dead jobs in 15 minutes.
          next_step: Find the queue in the broker's log. Redrive sooner, or raise the retention of its dead letters.
          runbook: docs/operating-queues.md#dead-letters

      - alert: WeirQueueJobsDeleted
        expr: increase(weir_queue_jobs_deleted_total[15m]) > 0
        labels: { severity: critical }
        annotations:
          summary: Records were deleted before a queue had processed them.
          description: Queues on {{ $labels.instance }} have lost {{ $value | humanize }} unfinished jobs in 15 minutes.
          next_step: Find the queue in the broker's log. Unless the topic was trimmed, turn on `share.hold.enable` and `queue.hold.enable`, or add workers.
          runbook: docs/operating-queues.md#retention

      - alert: WeirCoordinatorsUnavailable
        expr: weir_coordinators_unavailable > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: A group or transaction coordinator has failed or is still loading.
          description: '{{ $value }} coordinator partitions on {{ $labels.instance }} serve no requests.'
          next_step: Read the broker's log for the cause, and drain the broker to move its coordinators.
          runbook: docs/monitoring.md#cluster-health

      - alert: WeirTransactionHanging
        expr: weir_transaction_blocking_ms > weir_transaction_max_timeout_ms
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: A transaction has blocked consumers for longer than any timeout allows.
          description: read_committed consumers of a partition on {{ $labels.instance }} cannot advance.
          next_step: Find the producer with `weir explain TOPIC`, and abort it with `weir transaction abort`.
          runbook: docs/operations.md#open-and-hanging-transactions

  - name: weir-storage
    rules:
      - alert: WeirDiskSpaceLow
        expr: weir_data_dir_usable_bytes / weir_data_dir_total_bytes < 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Less than 10% of a node's disk is free.
          description: '{{ $labels.instance }} has {{ $value | humanizePercentage }} of its disk left.'
          next_step: Purge deleted topics, enlarge the volume, shorten a retention, or move partitions to other brokers.
          runbook: docs/troubleshooting.md#disk-full

      - alert: WeirDiskHung
        expr: weir_log_disk_hung == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: A broker's disk does not respond.
          description: 'Disk calls on {{ $labels.instance }} exceed log.io.timeout.ms.'
          next_step: Check the device and the kernel log.
          runbook: docs/troubleshooting.md#hung-disk

      - alert: WeirDiskFull
        expr: weir_log_volume_free_bytes < weir_log_volume_min_free_bytes
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: A broker rejects writes because its disk is full.
          description: '{{ $labels.instance }} has {{ $value | humanize1024 }}B of free space.'
          next_step: Enlarge the volume, or delete or trim topics. Do not delete files by hand.
          runbook: docs/troubleshooting.md#disk-full

      - alert: WeirUnverifiedTruncation
        expr: weir_unverified_truncations_total > 0
        labels: { severity: warning }
        annotations:
          summary: A replica has truncated records that may have been committed.
          description: >-
            {{ $labels.instance }} had records that its leader lacks, which is harmless unless the leader lost data.
            The alert ends when the broker restarts.
          next_step: >-
            If the leader lost power or had a disk fault, export the quarantined records. Finalize feature level 3.
          runbook: docs/recovery.md#quarantine

      - alert: WeirQuarantineDiscarded
        expr: weir_log_quarantine_discarded_bytes_total > 0
        labels: { severity: warning }
        annotations:
          summary: A broker had no room to keep removed records in its quarantine.
          description: >-
            {{ $labels.instance }} has skipped or evicted quarantined data since it started.
            The alert ends when the broker restarts.
          next_step: >-
            Find the partitions in the broker's log. Export the remaining entries, and free disk space.
          runbook: docs/recovery.md#quarantine

      - alert: WeirDataLoss
        expr: weir_log_lost_durable_total + weir_truncated_below_high_watermark_total > 0
        labels: { severity: critical }
        annotations:
          summary: A broker has lost flushed records, or dropped committed ones.
          description: >-
            {{ $labels.instance }} has detected a loss since it started. The alert ends when the broker restarts.
          next_step: >-
            Find the partitions in the broker's log. Replace the disk, unless an unclean election explains the loss.
          runbook: docs/recovery.md#failure-scenarios

      - alert: WeirReplicasFailed
        expr: max by (job, broker) (weir_cluster_failed_replicas) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Replicas are offline because of a disk error.
          description: Broker {{ $labels.broker }} of {{ $labels.job }} cannot open {{ $value }} replicas.
          next_step: Read the broker's log for the error, and repair or replace its disk.
          runbook: docs/troubleshooting.md#failed-replicas

      - alert: WeirDiskErrors
        expr: increase(weir_log_offline_total[15m]) > 0 or increase(weir_journal_errors_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: A disk error has interrupted a partition log or the journal.
          description: '{{ $labels.instance }} has had a disk error in the last 15 minutes.'
          next_step: Read the broker's log and the kernel log, and plan to replace the disk.
          runbook: docs/troubleshooting.md#failed-replicas

      - alert: WeirCorruptionFound
        expr: increase(weir_log_damage_found_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: A broker has found corrupt records.
          description: >-
            The disk of {{ $labels.instance }} has corrupted data. The broker repairs it from another replica.
          next_step: Plan to replace the disk.
          runbook: docs/troubleshooting.md#corrupt-segments

      - alert: WeirCorruptionNotRepaired
        expr: sum by (job, instance, topic, partition) (weir_log_damaged_records) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: Corrupt records have not been repaired from another replica.
          description: >-
            {{ $value }} offsets of {{ $labels.topic }}:{{ $labels.partition }} on {{ $labels.instance }} cannot be
            read.
          next_step: Start any broker that has another replica of the partition.
          runbook: docs/troubleshooting.md#if-no-replica-has-an-intact-copy

      - alert: WeirCompactionFailing
        expr: weir_log_cleaner_failing == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The compaction of a partition keeps failing.
          description: >-
            {{ $labels.topic }}:{{ $labels.partition }} on {{ $labels.instance }} is not compacted, and keeps growing.
          next_step: Read the broker's log for the cause.
          runbook: docs/operations.md#log-compaction-and-tombstones

  - name: weir-mirrors
    rules:
      - alert: WeirMirrorStopped
        expr: sum by (job, mirror) (weir_mirror_partitions{state="stopped"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: A mirror has stopped copying a topic.
          description: '{{ $value }} partitions of mirror {{ $labels.mirror }} are stopped until an operator acts.'
          next_step: Run `weir mirror status NAME` for the reason.
          runbook: docs/migration.md#if-a-mirror-stops

      - alert: WeirMirrorIncomplete
        expr: max by (job, mirror) (weir_mirror_problems) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A mirror cannot copy some topics, settings, ACLs or groups.
          description: 'Mirror {{ $labels.mirror }} has {{ $value }} problems, such as a name clash or a missing permission.'
          next_step: Run `weir mirror status NAME` for the list.
          runbook: docs/migration.md#if-a-mirror-stops

      - alert: WeirMirrorLagging
        expr: max by (job, mirror) (weir_mirror_lag_ms) > 60000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A mirror is more than a minute behind its source, or cannot reach it.
          description: 'A forced promotion of mirror {{ $labels.mirror }} may lose recent records.'
          next_step: Run `weir mirror status NAME`. Lag is expected during the initial copy.
          runbook: docs/migration.md#if-a-mirror-stops

  - name: weir-bucket
    rules:
      - alert: WeirBackupBehind
        expr: max by (job) (weir_backup_age_ms - 3 * weir_backup_interval_ms) > 300000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The backup is more than five minutes late.
          description: 'A restore would lose the recent records of {{ $labels.job }}.'
          next_step: Run `weir cluster backup status` for the cause.
          runbook: docs/bucket.md#if-the-bucket-fails

      - alert: WeirTierUploadLagging
        expr: weir_tier_upload_lag_ms > 600000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A segment has waited more than ten minutes for its upload.
          description: 'The tiered topics that {{ $labels.instance }} leads keep growing on the disks.'
          next_step: Run `weir doctor`, and watch the free space.
          runbook: docs/bucket.md#if-the-bucket-fails

      - alert: WeirBucketFailing
        expr: increase(weir_remote_request_errors_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Requests to the bucket keep failing.
          description: 'Uploads or reads of tiered records fail on {{ $labels.instance }}.'
          next_step: Run `weir cluster health` for the cause.
          runbook: docs/bucket.md#if-the-bucket-fails
