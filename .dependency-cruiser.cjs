// Who may import whom. Anything not listed is refused; test/layering.test.ts proves that every rule bites.

const production = '^(src/(?!tools/)|controller/|broker/)'
const ports = 'src/(ports|error-boundary)[.]ts$'
/** The tables of configuration keys are pure, and typed configurations come from them. */
const keys = 'src/config/(admin-)?keys[.]ts$'
/** What sockets need. */
const sockets = 'src/os/(sockets|certificates|certificate-identity|tls-server)[.]ts$'
const checksum = 'src/records/crc32c[.]ts$'

/** Files under `from` import, of our own code, nothing but themselves and `to`. */
const only = (from, ...to) => ({
  name: `${from} imports only its floor`,
  severity: 'error',
  from: { path: `^${from}` },
  to: { path: production, pathNot: [from, ...to].map((path) => `^${path}`) }
})

/** `what` (a pattern over module names) is imported by production code in `homes` only. */
const quarantine = (name, what, ...homes) => ({
  name: `${name} stays at home`,
  severity: 'error',
  from: { path: production, pathNot: homes.map((home) => `^${home}`) },
  to: { path: what }
})

// The machine behind node: modules. What is named neither here nor in HARMLESS is refused outside the shell.
const SHELL = ['src/os/', 'src/cli/', 'src/testing/']
const HARMLESS = ['path', 'url', 'util', 'buffer', 'events']
const NODE_HOMES = {
  'fs|fs/promises': ['src/rpc/proto-files[.]ts$', 'src/config/', 'src/records/zstd-package[.]ts$'],
  'net|tls': ['src/rpc/dial[.]ts$'],
  'https?': ['src/observe/endpoint[.]ts$'],
  zlib: ['src/records/compression[.]ts$'],
  // Loads what is heavy and seldom needed, at the moment of need.
  module: [
    'src/records/(native|zstd)-package[.]ts$',
    'src/config/config-file[.]ts$',
    'broker/wiring/topic-pattern[.]ts$'
  ]
}

// Every npm package has one home. A package without a row is refused in production code.
const NPM_HOMES = {
  '@bokuweb/zstd-wasm': ['src/records/zstd-package[.]ts$'],
  'lz4-napi': ['src/records/codec-libraries[.]ts$'],
  snappy: ['src/records/codec-libraries[.]ts$'],
  '@node-rs/crc32': ['src/records/crc32c[.]ts$'],
  '@grpc/[^/]+': ['src/rpc/'],
  'grpc-health-check': ['src/rpc/'],
  protobufjs: ['src/rpc/'],
  'level|classic-level|abstract-level|memory-level': ['src/os/'],
  pino: ['src/observe/'],
  'prom-client': ['src/observe/'],
  yaml: ['src/config/'],
  re2js: ['broker/wiring/topic-pattern[.]ts$'],
  commander: ['src/cli/'],
  'cli-progress': ['src/cli/'],
  'string-width': ['src/cli/output/table[.]ts$'],
  '@peculiar/x509|reflect-metadata': ['src/cli/'],
  jose: ['src/os/(token|signing)-keys[.]ts$']
}
const nodePattern = (names) => `^(node:)?(${names})$`
const npmPattern = (names) => `(^|/)node_modules/(${names})/`

module.exports = {
  forbidden: [
    { name: 'no-circular', severity: 'error', from: {}, to: { circular: true } },
    // An import that resolves to nothing matches no other rule: it must not slip through.
    { name: 'every-import-resolves', severity: 'error', from: {}, to: { couldNotResolve: true } },
    {
      name: 'production-ignores-test',
      severity: 'error',
      from: { path: '^(src|controller|broker)/' },
      to: { path: '^test/' }
    },
    {
      name: 'production-ignores-build-tools',
      severity: 'error',
      from: { path: production },
      to: { path: '^src/tools/' }
    },
    { name: 'main-is-a-leaf', severity: 'error', from: { pathNot: '^test/' }, to: { path: '/main[.]ts$' } },
    {
      name: 'only-roots-start-servers',
      severity: 'error',
      from: { pathNot: '(/program[.]ts$|^src/testing/|^test/)' },
      to: { path: '^(controller|broker)/server[.]ts$' }
    },

    only('src/base/'),
    only('src/ports[.]ts', 'src/base/'),
    only('src/error-boundary[.]ts', ports, 'src/base/'),
    only('src/os/', ports, 'src/base/'),
    only('src/observe/', ports, sockets, 'src/base/'),
    only('src/config/', 'src/base/'),
    only('src/records/', 'src/base/'),
    only('src/storage/', ports, 'src/(base|records)/'),
    only('src/metadata/', 'src/base/'),
    only('src/kafka/', 'src/base/'),
    only('src/access/', ports, 'src/(base|metadata)/'),
    only('src/authentication/', ports, 'src/os/(scram|token-keys)[.]ts$', 'src/(access|base|metadata)/'),
    only('src/rpc/', ports, sockets, 'src/os/thread[.]ts$', 'src/base/'),
    only('src/client/', ports, 'src/metadata/topic-name[.]ts$', 'src/(base|records|rpc|os)/'),
    only('src/cli/', 'src/', '(controller|broker)/program[.]ts$', 'controller/quorum-recovery[.]ts$'),
    only('src/node/', ports, 'src/(base|config|observe|os|rpc)/'),
    only('src/drill/', ports, 'src/(base|client)/'),
    only('src/bench/', ports, 'src/(base|client|drill|records|rpc)/'),
    only('src/testing/', 'src/', '(controller|broker)/server[.]ts$'),

    only('controller/raft/', 'src/base/'),
    only('controller/store/', 'controller/raft/types[.]ts$', ports, checksum, 'src/(base|storage)/'),
    only('controller/state/', keys, 'src/(base|metadata)/'),
    only(
      'controller/service/',
      'controller/[^/]+[.]ts$',
      'controller/state/commands[.]ts$',
      ports,
      keys,
      'src/(access|base|metadata|rpc)/'
    ),
    only(
      'controller/',
      ports,
      checksum,
      'src/(access|base|storage|metadata|authentication|rpc|config|observe|os|node)/'
    ),

    only('broker/log/', ports, 'src/(base|records|storage)/'),
    only('broker/cluster/', ports, 'src/(access|base|metadata|rpc)/'),
    only(
      'broker/replica/',
      'broker/(log|cluster)/',
      ports,
      keys,
      'src/storage/aborted-index[.]ts$',
      'src/(access|base|records|metadata|rpc)/'
    ),
    only('broker/coordinator/', ports, 'src/(base|kafka|records|metadata)/'),
    only('broker/group/', 'broker/coordinator/', ports, 'src/(access|base|kafka|records|metadata)/'),
    only(
      'broker/transaction/',
      'broker/(coordinator|cluster)/',
      'broker/replica/transaction-admission[.]ts$',
      ports,
      'src/(access|base|kafka|records|metadata|rpc)/'
    ),
    only(
      'broker/listener/grpc/',
      'broker/(replica|group|transaction|coordinator|cluster)/',
      ports,
      'src/(access|base|records|metadata|rpc)/'
    ),
    only(
      'broker/listener/kafka/',
      'broker/(replica|group|transaction|coordinator|cluster)/',
      ports,
      keys,
      'src/config/kafka-broker-keys[.]ts$',
      'src/(access|base|records|metadata|authentication|kafka|observe)/'
    ),
    only(
      'broker/',
      ports,
      'src/(access|base|storage|records|metadata|authentication|rpc|kafka|config|observe|os|node)/'
    ),
    {
      name: 'only programs run as processes',
      severity: 'error',
      from: { pathNot: '(/(main|program)[.]ts$|^src/(cli|node)/|^test/)' },
      to: { path: '^src/node/' }
    },

    ...Object.entries(NODE_HOMES).map(([names, homes]) =>
      quarantine(`node:${names}`, nodePattern(names), ...SHELL, ...homes)
    ),
    {
      name: 'every other node: module stays in the shell',
      severity: 'error',
      from: { path: production, pathNot: SHELL.map((home) => `^${home}`) },
      to: {
        dependencyTypes: ['core'],
        pathNot: [...HARMLESS, ...Object.keys(NODE_HOMES)].map(nodePattern)
      }
    },
    ...Object.entries(NPM_HOMES).map(([names, homes]) => quarantine(names, npmPattern(names), ...homes)),
    {
      name: 'every npm package has a home',
      severity: 'error',
      from: { path: production },
      to: { path: 'node_modules/', pathNot: Object.keys(NPM_HOMES).map(npmPattern) }
    },
    {
      name: 'pure-rooms-know-no-machine',
      severity: 'error',
      from: {
        path:
          '^(src/(base|metadata|kafka)/|controller/(raft|state)/' +
          '|broker/(group/|transaction/(transitions|transaction-records)[.]ts|log/retention[.]ts|replica/isr[.]ts))'
      },
      to: { path: ['node_modules/', nodePattern('[a-z_/]+')] }
    }
  ],
  // What clients from elsewhere need is never installed here.
  options: {
    tsPreCompilationDeps: true,
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '^test/(interop/clients|fixtures)/' }
  }
}
