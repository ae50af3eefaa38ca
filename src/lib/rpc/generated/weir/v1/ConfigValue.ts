// Original file: src/proto/weir/v1/admin.proto

import type { ConfigSynonym as _weir_v1_ConfigSynonym, ConfigSynonym__Output as _weir_v1_ConfigSynonym__Output } from '../../weir/v1/ConfigSynonym.ts';

export interface ConfigValue {
  'key'?: (string);
  'value'?: (string);
  'source'?: (string);
  'type'?: (string);
  'unit'?: (string);
  'doc'?: (string);
  'defaultValue'?: (string);
  'readOnly'?: (boolean);
  'synonyms'?: (_weir_v1_ConfigSynonym)[];
}

export interface ConfigValue__Output {
  'key': (string);
  'value': (string);
  'source': (string);
  'type': (string);
  'unit': (string);
  'doc': (string);
  'defaultValue': (string);
  'readOnly': (boolean);
  'synonyms': (_weir_v1_ConfigSynonym__Output)[];
}
