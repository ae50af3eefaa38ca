// Installs a Python environment with gRPC, and generates Python stubs from both layouts of the .proto files.

import { readdirSync } from 'node:fs'
import { join } from 'node:path'

import { repoPath } from '../../support/paths.ts'
import { installOnce, installPython } from './installed.ts'
import { run } from './external-program.ts'

const COMPILE_MS = 120_000

export type PythonStubs = { readonly python: string; readonly stubs: string } | { readonly missing: string }

export async function installPythonStubs(): Promise<PythonStubs> {
  const environment = await installPython('test/system/interop/clients/python/requirements.txt')
  if ('missing' in environment) return environment
  const python = join(environment.directory, 'bin', 'python')
  const flatCopies = protosIn('proto')
  const sources = protosIn('src/proto/weir/v1')
  const stubs = await installOnce({
    kind: 'python-stubs',
    inputs: [...flatCopies, ...sources],
    fill: async (directory) => {
      const flags = ['-m', 'grpc_tools.protoc', `--python_out=${directory}`, `--grpc_python_out=${directory}`]
      const compile = (root: string, files: readonly string[]) =>
        run(python, [...flags, `--proto_path=${repoPath(root)}`, ...files.map((file) => repoPath(file))], {
          timeoutMs: COMPILE_MS
        })
      const result = await compile('proto', flatCopies)
      return result.code === 0 ? compile('src/proto', sources) : result
    }
  })
  return 'missing' in stubs ? stubs : { python, stubs: stubs.directory }
}

function protosIn(folder: string): readonly string[] {
  return readdirSync(repoPath(folder))
    .filter((name) => name.endsWith('.proto'))
    .map((name) => join(folder, name))
    .sort()
}
