// Original file: src/proto/weir/v1/internal/link.proto

import type { TopicToResume as _weir_v1_TopicToResume, TopicToResume__Output as _weir_v1_TopicToResume__Output } from '../../weir/v1/TopicToResume.ts';

export interface ResumeTopicsChange {
  'topics'?: (_weir_v1_TopicToResume)[];
}

export interface ResumeTopicsChange__Output {
  'topics': (_weir_v1_TopicToResume__Output)[];
}
