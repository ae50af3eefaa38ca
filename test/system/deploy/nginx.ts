// Locates conda-forge's nginx, which .ci/test-deploy installs.

import { existsSync } from 'node:fs'
import { join } from 'node:path'

import { skip } from '../interop/external-program.ts'
import { pathOf, requirePrograms } from './programs.ts'

/** Returns the installation directory, and the directive that loads `stream`, which nginx's image has built in. */
export function requireNginx(context: Mocha.Context): { readonly prefix: string; readonly loadStream: string } {
  requirePrograms(context, 'nginx')
  const prefix = join(pathOf('nginx')!, '../..')
  const module = join(prefix, 'lib/nginx/modules/ngx_stream_module.so')
  if (!existsSync(join(prefix, 'conda-meta'))) skip(context, 'the nginx on the PATH is not from conda-forge')
  return { prefix, loadStream: `load_module ${module};\n` }
}
