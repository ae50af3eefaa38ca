// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface RelayedWorker {
  'group'?: (string);
  'memberId'?: (string);
  'principalType'?: (string);
  'principalName'?: (string);
  'host'?: (string);
  'maxJobBytes'?: (number);
  'clientId'?: (string);
  'stream'?: (number | string | Long);
  'canPass'?: (boolean);
  'settingsOffset'?: (number | string | Long);
  '_canPass'?: "canPass";
  '_settingsOffset'?: "settingsOffset";
  '_clientId'?: "clientId";
  '_stream'?: "stream";
}

export interface RelayedWorker__Output {
  'group': (string);
  'memberId': (string);
  'principalType': (string);
  'principalName': (string);
  'host': (string);
  'maxJobBytes': (number);
  'clientId'?: (string);
  'stream'?: (number);
  'canPass'?: (boolean);
  'settingsOffset'?: (number);
  '_canPass'?: "canPass";
  '_settingsOffset'?: "settingsOffset";
  '_clientId'?: "clientId";
  '_stream'?: "stream";
}
