// Original file: src/proto/weir/v1/internal/replica.proto

import type { CopyCut as _weir_v1_CopyCut, CopyCut__Output as _weir_v1_CopyCut__Output } from '../../weir/v1/CopyCut.ts';
import type { Long } from '@grpc/proto-loader';

export interface TopicToBackUp {
  'topicId'?: (string);
  'topic'?: (string);
  'isExcluded'?: (boolean);
  'partitions'?: (number)[];
  'leaderEpochs'?: (number)[];
  'tierStarts'?: (number | string | Long)[];
  'tierEnds'?: (number | string | Long)[];
  'copyCut'?: (_weir_v1_CopyCut | null);
  'basisEnds'?: (number | string | Long)[];
  'basisEpochs'?: (number)[];
}

export interface TopicToBackUp__Output {
  'topicId': (string);
  'topic': (string);
  'isExcluded': (boolean);
  'partitions': (number)[];
  'leaderEpochs': (number)[];
  'tierStarts': (number)[];
  'tierEnds': (number)[];
  'copyCut': (_weir_v1_CopyCut__Output | null);
  'basisEnds': (number)[];
  'basisEpochs': (number)[];
}
