// Original file: src/proto/weir/v1/internal/link.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { VoterList as _weir_v1_VoterList, VoterList__Output as _weir_v1_VoterList__Output } from '../../weir/v1/VoterList.ts';
import type { SuspectDisks as _weir_v1_SuspectDisks, SuspectDisks__Output as _weir_v1_SuspectDisks__Output } from '../../weir/v1/SuspectDisks.ts';
import type { PeerList as _weir_v1_PeerList, PeerList__Output as _weir_v1_PeerList__Output } from '../../weir/v1/PeerList.ts';
import type { ClusterTime as _weir_v1_ClusterTime, ClusterTime__Output as _weir_v1_ClusterTime__Output } from '../../weir/v1/ClusterTime.ts';
import type { Long } from '@grpc/proto-loader';

export interface WatchResponse {
  'controllerEpoch'?: (number | string | Long);
  'controllerId'?: (number);
  'status'?: (_weir_v1_Status | null);
  'fromOffset'?: (number | string | Long);
  'toOffset'?: (number | string | Long);
  'image'?: (boolean);
  'records'?: (Buffer | Uint8Array | string)[];
  'fenced'?: (boolean);
  'shouldShutdown'?: (boolean);
  'hasMore'?: (boolean);
  'recordsBefore'?: (number);
  'wantsLoad'?: (boolean);
  'voters'?: (_weir_v1_VoterList | null);
  'maxHeartbeatIntervalMs'?: (number);
  'clockMs'?: (number | string | Long);
  'suspectDisks'?: (_weir_v1_SuspectDisks | null);
  'suspectedBy'?: (_weir_v1_PeerList | null);
  'wantsDirectoryEpoch'?: (boolean);
  'time'?: (_weir_v1_ClusterTime | null);
  '_wantsLoad'?: "wantsLoad";
  '_voters'?: "voters";
  '_maxHeartbeatIntervalMs'?: "maxHeartbeatIntervalMs";
  '_clockMs'?: "clockMs";
  '_time'?: "time";
  '_suspectDisks'?: "suspectDisks";
  '_suspectedBy'?: "suspectedBy";
  '_wantsDirectoryEpoch'?: "wantsDirectoryEpoch";
}

export interface WatchResponse__Output {
  'controllerEpoch': (number);
  'controllerId': (number);
  'status': (_weir_v1_Status__Output | null);
  'fromOffset': (number);
  'toOffset': (number);
  'image': (boolean);
  'records': (Buffer)[];
  'fenced': (boolean);
  'shouldShutdown': (boolean);
  'hasMore': (boolean);
  'recordsBefore': (number);
  'wantsLoad'?: (boolean);
  'voters'?: (_weir_v1_VoterList__Output | null);
  'maxHeartbeatIntervalMs'?: (number);
  'clockMs'?: (number);
  'suspectDisks'?: (_weir_v1_SuspectDisks__Output | null);
  'suspectedBy'?: (_weir_v1_PeerList__Output | null);
  'wantsDirectoryEpoch'?: (boolean);
  'time'?: (_weir_v1_ClusterTime__Output | null);
  '_wantsLoad'?: "wantsLoad";
  '_voters'?: "voters";
  '_maxHeartbeatIntervalMs'?: "maxHeartbeatIntervalMs";
  '_clockMs'?: "clockMs";
  '_time'?: "time";
  '_suspectDisks'?: "suspectDisks";
  '_suspectedBy'?: "suspectedBy";
  '_wantsDirectoryEpoch'?: "wantsDirectoryEpoch";
}
