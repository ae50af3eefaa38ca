// The settings of a broker's web console. None is dynamic, so that only the owner of the configuration file can widen
// access to the console.

import { DAY_MS, type KeyTable } from './key.ts'

export const CONSOLE_KEYS = {
  'console.mode': {
    type: 'enum',
    values: ['auto', 'off', 'read-only', 'read-write'],
    default: 'auto',
    doc:
      'Whether the web console is served at /console/ on the `http` address, and whether it allows changes. `auto` ' +
      'allows changes with tls.mode=required or on a loopback address. Otherwise it is read-only, or off if a Kafka ' +
      'listener authenticates its clients'
  },
  'console.allowed.hosts': {
    type: 'text',
    default: '',
    form: /^$|^[A-Za-z0-9._-]{1,253}( *, *[A-Za-z0-9._-]{1,253}){0,99}$/,
    expected: 'up to 100 host names without ports, with commas',
    doc:
      'Additional host names under which browsers may open the console, such as the name of a proxy. IP addresses, ' +
      '`localhost` and the hosts in `http` and `advertised` are always allowed'
  },
  'console.path.prefix': {
    type: 'text',
    default: '',
    form: /^(?!\/console(\/|$))(\/[\w-][\w.-]{0,99}){0,10}$/,
    expected: 'a path such as /tools/weir, without a trailing slash and not under /console',
    doc: 'Also serves the console at PREFIX/console/, for a proxy that does not remove its path prefix from requests'
  },
  'console.session.idle.ms': {
    type: 'int',
    unit: 'ms',
    min: 1_000,
    max: DAY_MS / 2,
    default: 1_800_000,
    doc: 'How long a console session lasts without a request. After this time, an unused console process also exits'
  }
} as const satisfies KeyTable
