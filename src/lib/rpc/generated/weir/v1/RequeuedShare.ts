// Original file: src/proto/weir/v1/internal/replica.proto

import type { LetterReference as _weir_v1_LetterReference, LetterReference__Output as _weir_v1_LetterReference__Output } from '../../weir/v1/LetterReference.ts';
import type { Long } from '@grpc/proto-loader';

export interface RequeuedShare {
  'group'?: (string);
  'topic'?: (string);
  'topicId'?: (string);
  'partition'?: (number);
  'offsets'?: (number | string | Long)[];
  'forgotten'?: (number | string | Long);
  'oldest'?: (number);
  'copies'?: (_weir_v1_LetterReference)[];
  '_oldest'?: "oldest";
}

export interface RequeuedShare__Output {
  'group': (string);
  'topic': (string);
  'topicId': (string);
  'partition': (number);
  'offsets': (number)[];
  'forgotten': (number);
  'oldest'?: (number);
  'copies': (_weir_v1_LetterReference__Output)[];
  '_oldest'?: "oldest";
}
