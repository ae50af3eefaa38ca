// When esbuild bundles, it turns every top-level `const` and `class` into a `var`. V8 inlines only constants, so the SDK
// would spend several percent more CPU time on each record.

import { transform } from 'esbuild'

import { COMPACT } from './embedded-packages.ts'

const DECLARATION = /^var ([\w$]+) = /gm

/** Declares the variables that are never reassigned as constants. `module` must be formatted. The result is compact. */
export async function restoreConstants(module: string): Promise<string> {
  const compile = (variables: ReadonlySet<string>) =>
    transform(
      module.replaceAll(DECLARATION, (declaration, name: string) =>
        variables.has(name) ? declaration : `const ${name} = `
      ),
      { ...COMPACT, logLevel: 'silent', logLimit: 0 }
    )
  const { code, warnings } = await compile(new Set())
  const reassigned = warnings.filter(({ id }) => id === 'assign-to-constant').map(({ text }) => text.split('"')[1]!)
  return reassigned.length === 0 ? code : (await compile(new Set(reassigned))).code
}
