// Original file: src/proto/weir/v1/admin.proto

import type { DataLossList as _weir_v1_DataLossList, DataLossList__Output as _weir_v1_DataLossList__Output } from '../../weir/v1/DataLossList.ts';
import type { LogConflictList as _weir_v1_LogConflictList, LogConflictList__Output as _weir_v1_LogConflictList__Output } from '../../weir/v1/LogConflictList.ts';
import type { StalledMoves as _weir_v1_StalledMoves, StalledMoves__Output as _weir_v1_StalledMoves__Output } from '../../weir/v1/StalledMoves.ts';
import type { WarningList as _weir_v1_WarningList, WarningList__Output as _weir_v1_WarningList__Output } from '../../weir/v1/WarningList.ts';
import type { JobLossList as _weir_v1_JobLossList, JobLossList__Output as _weir_v1_JobLossList__Output } from '../../weir/v1/JobLossList.ts';
import type { ClockHealth as _weir_v1_ClockHealth, ClockHealth__Output as _weir_v1_ClockHealth__Output } from '../../weir/v1/ClockHealth.ts';

export interface ClusterHealth {
  'topics'?: (number);
  'partitions'?: (number);
  'leaderless'?: (number);
  'underReplicated'?: (number);
  'underMinIsr'?: (number);
  'open'?: (boolean);
  'unavailableInternalTopics'?: (string)[];
  'dataLosses'?: (_weir_v1_DataLossList | null);
  'logConflicts'?: (_weir_v1_LogConflictList | null);
  'stalledMoves'?: (_weir_v1_StalledMoves)[];
  'imbalance'?: (string);
  'colocated'?: (number);
  'singleHostIsr'?: (number);
  'cleanupPaused'?: (boolean);
  'retentionMismatches'?: (_weir_v1_WarningList | null);
  'stoppedMirrorTopics'?: (number);
  'jobLosses'?: (_weir_v1_JobLossList | null);
  'clocks'?: (_weir_v1_ClockHealth | null);
  '_cleanupPaused'?: "cleanupPaused";
  '_retentionMismatches'?: "retentionMismatches";
  '_imbalance'?: "imbalance";
  '_dataLosses'?: "dataLosses";
  '_logConflicts'?: "logConflicts";
  '_jobLosses'?: "jobLosses";
  '_colocated'?: "colocated";
  '_singleHostIsr'?: "singleHostIsr";
  '_stoppedMirrorTopics'?: "stoppedMirrorTopics";
  '_clocks'?: "clocks";
}

export interface ClusterHealth__Output {
  'topics': (number);
  'partitions': (number);
  'leaderless': (number);
  'underReplicated': (number);
  'underMinIsr': (number);
  'open': (boolean);
  'unavailableInternalTopics': (string)[];
  'dataLosses'?: (_weir_v1_DataLossList__Output | null);
  'logConflicts'?: (_weir_v1_LogConflictList__Output | null);
  'stalledMoves': (_weir_v1_StalledMoves__Output)[];
  'imbalance'?: (string);
  'colocated'?: (number);
  'singleHostIsr'?: (number);
  'cleanupPaused'?: (boolean);
  'retentionMismatches'?: (_weir_v1_WarningList__Output | null);
  'stoppedMirrorTopics'?: (number);
  'jobLosses'?: (_weir_v1_JobLossList__Output | null);
  'clocks'?: (_weir_v1_ClockHealth__Output | null);
  '_cleanupPaused'?: "cleanupPaused";
  '_retentionMismatches'?: "retentionMismatches";
  '_imbalance'?: "imbalance";
  '_dataLosses'?: "dataLosses";
  '_logConflicts'?: "logConflicts";
  '_jobLosses'?: "jobLosses";
  '_colocated'?: "colocated";
  '_singleHostIsr'?: "singleHostIsr";
  '_stoppedMirrorTopics'?: "stoppedMirrorTopics";
  '_clocks'?: "clocks";
}
