// Collects the licenses of the packages in a bundle.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

import { repoPath } from '../paths.ts'

/** Returns the name, version and license text of each package that `inputs` belong to. */
export function licences(inputs: readonly string[]): string {
  const dirs = new Set(inputs.flatMap((input) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(input)?.[0] ?? []))
  return [...dirs]
    .sort()
    .map((dir) => {
      const read = (file: string) => readFileSync(join(repoPath(dir), file), 'utf8')
      const { name, version, license = '' } = JSON.parse(read('package.json')) as Record<string, string>
      const files = readdirSync(repoPath(dir)).filter((file) => /^(licen[cs]e|notice)/i.test(file))
      const texts = files.length > 0 ? files.map(read) : otherNotices(dir, license, inputs)
      if (texts.length === 0) throw new Error(`cannot bundle ${name!}, because it has no license text`)
      return [`==== ${name!} ${version!} ${license}`, ...texts].join('\n\n')
    })
    .join('\n')
}

/** For a package without a license file, returns the notices in its README and at the top of its bundled files. */
function otherNotices(dir: string, license: string, inputs: readonly string[]): string[] {
  const find = (pattern: RegExp, file: string) => pattern.exec(readFileSync(repoPath(file), 'utf8'))?.[0] ?? []
  const bundled = inputs.filter((input) => input.startsWith(`${dir}/`))
  return [
    license.includes('Apache-2.0') ? "Weir's LICENSE file has the text of the Apache License.\n" : [],
    find(/^#+ License\n[^#]+/im, join(dir, 'README.md')),
    [...new Set(bundled.flatMap((input) => find(/^\/\/ Copyright .*\n(\/\/.*\n)*/m, input)))]
  ].flat()
}
