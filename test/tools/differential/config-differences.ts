// The intended differences in the configuration of brokers, loggers and groups. They are part of the list in
// intended-differences.ts.

import type { IntendedDifference } from './difference-entry.ts'

export const CONFIG_DIFFERENCES: readonly IntendedDifference[] = [
  {
    here:
      'More [broker settings](reference/settings.md#brokers) can be changed at run time, such as ' +
      '`log.retention.hours`. ' +
      'Any broker accepts a request for the settings of another broker',
    kafka: 'Returns `INVALID_REQUEST`',
    why: 'Operators need fewer restarts, and the controller validates every change',
    cost: 'Such a request fails with Kafka'
  },
  {
    rank: 'migration',
    here: 'Setting an unknown broker setting returns `INVALID_REQUEST`',
    kafka: 'Stores the value, for use by plugins',
    why: 'Weir has no plugins, and a misspelled or unsupported setting must not appear to take effect',
    cost: 'A script that changes a setting that only Kafka has fails'
  },
  {
    here:
      'A broker setting such as `log.retention.ms` is described with its effective value. If a file sets only ' +
      '`log.retention.hours`, that is reported as its source, and as the source of `retention.ms`',
    kafka: 'The value is null until that exact setting is set, and the source is reported as the default configuration',
    why: 'Tools show the value that applies and where to change it',
    cost: 'Tools show more values and synonyms'
  },
  {
    here: 'If brokers differ in a [setting that deletes data](reference/configuration.md#settings-that-delete-data), all use the safest value',
    kafka: 'Each broker applies its own value',
    why: 'One misconfigured leader would delete the records on all replicas',
    cost: 'A shorter retention for one broker frees no space'
  },
  {
    here: 'The only broker logger is `root`. `TRACE` has the effect of `DEBUG`, and `FATAL` that of `ERROR`',
    kafka: 'Has a logger for each Java class and package',
    why: "Kafka's logger names refer to its own source code",
    cost: 'Changing another logger returns `INVALID_CONFIG`'
  },
  {
    here:
      'Groups have only [these settings](reference/settings.md#groups). Client metrics subscriptions (resource ' +
      'type 16) cannot be described or changed',
    kafka: 'Also has settings for assignors, streams groups and client metrics',
    why: 'Weir does not have these features',
    cost: 'Other group settings get `INVALID_CONFIG`, and resource type 16 gets `INVALID_REQUEST`'
  }
]
