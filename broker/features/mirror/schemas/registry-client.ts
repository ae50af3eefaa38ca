// The parts of the SDK that a mirror needs for schemas. Load this module only with `import()`: it has its own bundle, so
// that other brokers do not pay for it. src/tools/bundle/registry-client.ts lists the same exports.

export { builtinRegistry, type BrokerCall } from '../../../../src/client/schema/builtin-registry.ts'
export { externalRegistry } from '../../../../src/client/schema/external-registry.ts'
export { copyConfigs } from '../../../../src/client/schema/import/copy-configs.ts'
export { copyId } from '../../../../src/client/schema/import/copy-id.ts'
export { CopyRun, unlessMissing, type CopyOptions } from '../../../../src/client/schema/import/copy-run.ts'
export { copyVersions, type CopiedVersions } from '../../../../src/client/schema/import/copy-versions.ts'
export type { ImportProblem, ImportResult } from '../../../../src/client/schema/import/import-types.ts'
export type { SchemaRegistry } from '../../../../src/client/schema/registry-types.ts'
