// Original file: src/proto/weir/v1/internal/replica.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { Long } from '@grpc/proto-loader';

export interface LoadedShare {
  'ready'?: (number | string | Long);
  'inFlight'?: (number | string | Long);
  'waiting'?: (number | string | Long);
  'deadPending'?: (number | string | Long);
  'deadLetters'?: (number | string | Long);
  'deadLetterStatus'?: (_weir_v1_Status | null);
  'scheduled'?: (number | string | Long);
  'blocked'?: (number | string | Long);
  'oldestMs'?: (number | string | Long);
  'expiring'?: (number | string | Long);
  'sinceDeliveryMs'?: (number | string | Long);
  'rateLimited'?: (boolean);
  'waitingLimit'?: (string);
  'behindTransaction'?: (number | string | Long);
  'unfinishedBefore'?: (number | string | Long);
  'unreadable'?: (string);
  '_sinceDeliveryMs'?: "sinceDeliveryMs";
  '_rateLimited'?: "rateLimited";
  '_waitingLimit'?: "waitingLimit";
  '_unreadable'?: "unreadable";
  '_behindTransaction'?: "behindTransaction";
  '_oldestMs'?: "oldestMs";
  '_expiring'?: "expiring";
  '_unfinishedBefore'?: "unfinishedBefore";
}

export interface LoadedShare__Output {
  'ready': (number);
  'inFlight': (number);
  'waiting': (number);
  'deadPending': (number);
  'deadLetters': (number);
  'deadLetterStatus': (_weir_v1_Status__Output | null);
  'scheduled': (number);
  'blocked': (number);
  'oldestMs'?: (number);
  'expiring'?: (number);
  'sinceDeliveryMs'?: (number);
  'rateLimited'?: (boolean);
  'waitingLimit'?: (string);
  'behindTransaction'?: (number);
  'unfinishedBefore'?: (number);
  'unreadable'?: (string);
  '_sinceDeliveryMs'?: "sinceDeliveryMs";
  '_rateLimited'?: "rateLimited";
  '_waitingLimit'?: "waitingLimit";
  '_unreadable'?: "unreadable";
  '_behindTransaction'?: "behindTransaction";
  '_oldestMs'?: "oldestMs";
  '_expiring'?: "expiring";
  '_unfinishedBefore'?: "unfinishedBefore";
}
