// Installs a Python environment with gRPC, and generates Python stubs from both layouts of proto/.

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
  const [flatCopies, sources] = [protosIn('.'), protosIn('weir/v1')]
  const stubs = await installOnce({
    kind: 'python-stubs',
    inputs: [...flatCopies, ...sources].map((name) => `proto/${name}`),
    fill: async (directory) => {
      const flags = [`--proto_path=${repoPath('proto')}`, `--python_out=${directory}`, `--grpc_python_out=${directory}`]
      const compile = (files: readonly string[]) =>
        run(python, ['-m', 'grpc_tools.protoc', ...flags, ...files], { timeoutMs: COMPILE_MS })
      const result = await compile(flatCopies)
      return result.code === 0 ? compile(sources) : result
    }
  })
  return 'missing' in stubs ? stubs : { python, stubs: stubs.directory }
}

function protosIn(folder: string): readonly string[] {
  return readdirSync(repoPath('proto', folder))
    .filter((name) => name.endsWith('.proto'))
    .map((name) => join(folder, name))
    .sort()
}
