// The import rules. An import that no rule allows is rejected. test/layering.test.ts checks that every rule works.

const production = '^(src/(?!tools/)|controller/|broker/)'
const ports = 'src/(ports|error-boundary)[.]ts$'
/** The tables of configuration keys and their resolver. They do no I/O. */
const keys =
  'src/config/(keys|admin-keys|(admin|describe)-resources|resolver|(group|live)-config|worker-queue-lookup|broker-files|(level-one|deletion|mirrored)-settings)[.]ts$'
/** The modules needed to open plain and TLS sockets. */
const sockets = 'src/os/(sockets|socket-(guard|reads|writes)|certificates|certificate-identity|tls-server)[.]ts$'
/** The layers of the SDK above the data client. They load on demand. */
const upperClient = '^src/client/(admin|diagnosis|search)/'
/** The schema registry's terms and limits. They import nothing, so every layer may import them. */
const schemaTerms = 'src/schema/(types|limits)[.]ts$'
/** The SDK's consumers, which a broker runs on behalf of subscribers. */
const consumer = 'src/client/(cluster|consumer|group)/'
const checksum = 'src/records/crc32c[.]ts$'

/** Creates a rule that files under `from` import no production code except from `from` and `to`. */
const only = (from, ...to) => ({
  name: `${from} imports only allowed layers`,
  severity: 'error',
  from: { path: `^${from}` },
  to: { path: production, pathNot: [from, schemaTerms, ...to].map((path) => `^${path}`) }
})

/** Creates a rule that production code imports modules that match the pattern `target` only under `importers`. */
const restrict = (name, target, ...importers) => ({
  name: `${name} is restricted to listed importers`,
  severity: 'error',
  from: { path: production, pathNot: importers.map((path) => `^${path}`) },
  to: { path: target }
})

// Only these folders may import every `node:` module. Other code is limited to PURE_BUILTINS and BUILTIN_IMPORTERS.
const PLATFORM = ['src/os/', 'src/cli/', 'src/testing/']
const PURE_BUILTINS = ['path', 'url', 'util', 'buffer', 'events']
const BUILTIN_IMPORTERS = {
  'fs|fs/promises': [
    'src/rpc/proto-files[.]ts$',
    'src/config/',
    'src/records/zstd-package[.]ts$',
    'src/console/server/(assets|records/external-registry)[.]ts$'
  ],
  'net|tls': ['src/rpc/dial[.]ts$'],
  'https?': ['src/observe/(endpoint|console-connections)[.]ts$', 'src/registry/server/', 'src/console/gateway/'],
  crypto: [
    'broker/schema/(fingerprint|guids)[.]ts$',
    'broker/share/queue/digest[.]ts$',
    'src/client/schema/import/inventory[.]ts$'
  ],
  zlib: ['src/records/(compression|scratch/gzip)[.]ts$'],
  // Used to load large, rarely needed packages lazily.
  module: [
    'src/records/(native|zstd)-package[.]ts$',
    'src/config/config-file[.]ts$',
    'broker/wiring/topic-pattern[.]ts$'
  ]
}

// The files that may import each npm package. Production code may not import a package that is not listed.
const PACKAGE_IMPORTERS = {
  '@bokuweb/zstd-wasm': ['src/records/zstd-package[.]ts$'],
  'lz4-napi': ['src/records/codec-libraries[.]ts$'],
  snappy: ['src/records/codec-libraries[.]ts$'],
  '@aws-sdk/client-s3': ['src/os/object-store/s3-store[.]ts$'],
  '@node-rs/crc32': ['src/records/crc32c[.]ts$'],
  '@grpc/[^/]+': ['src/rpc/', 'src/cli/drill-proxy/plain-client[.]ts$'],
  'grpc-health-check': ['src/rpc/'],
  protobufjs: ['src/rpc/'],
  '@bufbuild/protobuf': ['src/schema/protobuf/'],
  avsc: ['src/schema/avro/'],
  'level|classic-level|abstract-level|memory-level': ['src/os/'],
  hono: ['src/(console|http)/server/'],
  'preact|preact-iso|uplot|diff': ['src/console/ui/'],
  pino: ['src/observe/'],
  'prom-client': ['src/observe/'],
  yaml: ['src/config/'],
  re2js: ['broker/wiring/topic-pattern[.]ts$', 'src/schema/json/'],
  commander: ['src/cli/'],
  'csv-parse': ['src/cli/records/csv-rows[.]ts$'],
  'lossless-json': ['src/cli/records/key-field[.]ts$'],
  'node-forge': ['src/cli/mirror/pkcs12[.]ts$'],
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
    // An unresolved import matches no other rule, so it would otherwise go unnoticed.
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
    only('src/ports[.]ts', 'src/schema/parser/port[.]ts$', 'src/base/'),
    only('src/error-boundary[.]ts', ports, 'src/base/'),
    only('src/os/', ports, 'src/base/'),
    only('src/observe/', ports, sockets, 'src/base/'),
    only('src/config/', ports, 'src/(base|metadata)/'),
    only('src/records/', 'src/base/'),
    only('src/storage/', ports, 'src/(base|records)/'),
    only('src/archive/', ports, 'src/(base|metadata|records|storage)/'),
    only('src/metadata/', 'src/base/'),
    only('src/kafka/', 'src/base/'),
    only('src/schema/', ports, 'src/(base|os)/'),
    only('src/kafka-client/', ports, 'src/os/(scram|token-request)[.]ts$', 'src/(base|kafka|metadata)/'),
    only('src/access/', ports, 'src/(base|metadata)/'),
    only('src/authentication/', ports, 'src/os/(scram|token-keys)[.]ts$', 'src/(access|base|metadata)/'),
    only('src/rpc/', ports, sockets, 'src/os/(host-resolver|system|thread)[.]ts$', 'src/(base|records)/'),
    only('src/client/', ports, 'src/metadata/(acl|mirror-patch|topic-name)[.]ts$', 'src/(base|records|rpc|os|schema)/'),
    {
      name: 'data-client-ignores-upper-layers',
      severity: 'error',
      from: { path: '^src/client/', pathNot: [upperClient, '^src/client/(index|types|on-demand|preload)[.]ts$'] },
      to: { path: upperClient }
    },
    only('src/cli/', 'src/', '(controller|broker)/program[.]ts$', 'controller/quorum/quorum-(recovery|restore)[.]ts$'),
    only('src/node/', ports, 'src/schema/parser/parser-process[.]ts$', 'src/(base|config|observe|os|rpc)/'),
    only('src/http/gateway/', 'src/http/messages[.]ts$', ports, keys, 'src/(authentication|base|os)/'),
    only('src/http/server/', 'src/http/messages[.]ts$', ports, 'src/(base|client|os|rpc)/'),
    only(
      'src/console/gateway/',
      'src/http/(gateway/|messages[.]ts$)',
      'src/console/(api/|messages[.]ts$)',
      ports,
      keys,
      'src/(access|authentication|base|os)/'
    ),
    only(
      'src/console/server/',
      'src/http/(server/|messages[.]ts$)',
      'src/console/(api/|messages[.]ts$)',
      ports,
      'src/(base|client|metadata|os|records|rpc|schema)/'
    ),
    only(
      'src/console/ui/',
      'src/console/api/',
      'src/base/(backup-text|job-count-text|job-state|loss-text|printable)[.]ts$'
    ),
    only(
      'src/registry/gateway/',
      'src/(http|registry)/messages[.]ts$',
      'src/http/gateway/',
      ports,
      'src/(authentication|base|config|os|rpc)/'
    ),
    only(
      'src/registry/server/',
      'src/(http|registry)/messages[.]ts$',
      'src/http/server/',
      ports,
      'src/schema/errors[.]ts$',
      'src/(base|client|os)/'
    ),
    only('src/drill/', ports, 'src/metadata/remote[.]ts$', 'src/(archive|base|client)/'),
    only('src/bench/', ports, 'src/(base|client|drill|records|rpc)/'),
    only('src/testing/', 'src/', '(controller|broker)/server[.]ts$'),

    only('controller/raft/', 'src/base/'),
    only('controller/store/', 'controller/raft/types[.]ts$', ports, checksum, 'src/(base|storage)/'),
    only('controller/state/', keys, 'src/(base|metadata)/'),
    only('controller/history/', 'controller/state/commands[.]ts$', 'src/(base|metadata)/'),
    only('controller/planner/', 'controller/state/', keys, 'src/(base|metadata)/'),
    only(
      'controller/service/',
      'controller/[^/]+[.]ts$',
      'controller/(balancing|failover|history|quorum)/',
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
    only('broker/cluster/', 'broker/coordinator/coordinator-location[.]ts$', ports, 'src/(access|base|metadata|rpc)/'),
    only(
      'broker/replica/',
      'broker/(log|cluster)/',
      ports,
      keys,
      'src/storage/(aborted-index|tier-state)[.]ts$',
      'src/(access|base|records|metadata|rpc)/'
    ),
    only(
      'broker/remote/',
      'broker/(log|replica|cluster|coordinator|group|transaction)/',
      ports,
      keys,
      'src/(access|archive|base|records|metadata|rpc|storage)/'
    ),
    only(
      'broker/records/',
      'broker/(replica|cluster)/',
      'broker/log/producer/producer-state[.]ts$',
      ports,
      consumer,
      'src/(access|base|records|metadata|rpc)/'
    ),
    only('broker/coordinator/', ports, 'src/(base|kafka|records|metadata)/'),
    only(
      'broker/schema/',
      'broker/(coordinator|cluster)/',
      ports,
      keys,
      'src/schema/(contract|contract-types|errors|parser/port)[.]ts$',
      'src/(access|base|metadata|records|rpc)/'
    ),
    only('broker/group/', 'broker/coordinator/', ports, 'src/(access|base|kafka|records|metadata)/'),
    only(
      'broker/share/',
      'broker/log/(cleanup/hold|cleanup/plan|hosted-log)[.]ts$',
      'src/authentication/owner-digest[.]ts$',
      'broker/(replica|group|coordinator|cluster)/',
      ports,
      keys,
      'src/(access|base|records|metadata|rpc)/'
    ),
    only(
      'broker/transaction/',
      'broker/(coordinator|cluster)/',
      'broker/replica/produce/transaction-admission[.]ts$',
      ports,
      'src/(access|base|kafka|records|metadata|rpc)/'
    ),
    only(
      'broker/listener/grpc/',
      'broker/(replica|group|share|transaction|coordinator|cluster|mirror|remote|schema)/',
      ports,
      'src/(access|base|records|metadata|rpc)/'
    ),
    only(
      'broker/listener/kafka/',
      'broker/(replica|group|share|transaction|coordinator|cluster)/',
      ports,
      keys,
      'src/config/kafka-broker-keys[.]ts$',
      'src/(access|base|records|metadata|authentication|kafka|observe)/'
    ),
    only(
      'broker/',
      'src/schema/(contract|contract-types|errors|parser/port)[.]ts$',
      'src/registry/gateway/',
      consumer,
      'src/client/schema/(import/|(builtin-registry|external-registry|registry-types)[.]ts$)',
      'src/console/gateway/',
      ports,
      'src/(access|archive|base|storage|records|metadata|authentication|rpc|kafka|kafka-client|config|observe|os|node)/'
    ),
    {
      name: 'only-entry-points-import-src-node',
      severity: 'error',
      from: { pathNot: '(/(main|program)[.]ts$|^src/(cli|node)/|^test/)' },
      to: { path: '^src/node/' }
    },

    ...Object.entries(BUILTIN_IMPORTERS).map(([names, importers]) =>
      restrict(`node:${names}`, nodePattern(names), ...PLATFORM, ...importers)
    ),
    {
      name: 'other-builtins-only-in-platform-code',
      severity: 'error',
      from: { path: production, pathNot: PLATFORM.map((path) => `^${path}`) },
      to: {
        dependencyTypes: ['core'],
        pathNot: [...PURE_BUILTINS, ...Object.keys(BUILTIN_IMPORTERS)].map(nodePattern)
      }
    },
    ...Object.entries(PACKAGE_IMPORTERS).map(([names, importers]) => restrict(names, npmPattern(names), ...importers)),
    {
      name: 'no-unlisted-npm-packages',
      severity: 'error',
      from: { path: production },
      to: { path: 'node_modules/', pathNot: Object.keys(PACKAGE_IMPORTERS).map(npmPattern) }
    },
    {
      name: 'pure-modules-import-no-packages-or-builtins',
      severity: 'error',
      from: {
        path:
          '^(src/(base|metadata|kafka)/|controller/(history|planner|raft|state)/' +
          '|broker/(group/|transaction/(transitions|transaction-records)[.]ts|log/retention[.]ts' +
          '|replica/replication/isr[.]ts))'
      },
      to: { path: ['node_modules/', nodePattern('[a-z_/]+')] }
    }
  ],
  // The dependencies of the third-party clients and fixtures are not installed in this checkout, so both are excluded.
  options: {
    tsPreCompilationDeps: true,
    // The console's packages declare their entry points only in `exports`.
    enhancedResolveOptions: { exportsFields: ['exports'], conditionNames: ['import', 'require', 'node', 'default'] },
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '^test/(system/interop/clients|fixtures)/' }
  }
}
