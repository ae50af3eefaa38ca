// Collects the licenses of the packages in a bundle.

import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import { repoPath } from '../paths.ts'

/** The files with license texts that a package only names. */
const OMITTED_TEXTS: Readonly<Record<string, string>> = {
  '@bokuweb/zstd-wasm': 'src/tools/bundle/zstd-wasm-licences.txt'
}
const LICENSE_TERMS = /Permission (is hereby granted|to use)|Redistribution and use|Apache License/

/** Returns the name, version and license text of each package that `inputs` belong to. */
export function licences(inputs: readonly string[]): string {
  const dirs = new Set(inputs.flatMap((input) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(input)?.[0] ?? []))
  return [...dirs]
    .sort()
    .map((dir) => {
      const read = (file: string) => readFileSync(join(repoPath(dir), file), 'utf8')
      const { name, version, license = '' } = JSON.parse(read('package.json')) as Record<string, string>
      const own = noticesIn(dir)
      const omitted = OMITTED_TEXTS[name!]
      const texts = [
        ...(own.length > 0 ? own : otherNotices(dir, license, inputs)),
        ...subdirectoriesOf(dir, inputs).flatMap(noticesIn),
        ...(omitted === undefined ? [] : [readFileSync(repoPath(omitted), 'utf8')])
      ]
      if (!texts.some((text) => LICENSE_TERMS.test(text)))
        throw new Error(`cannot bundle ${name!}, because it has no license text; add one to OMITTED_TEXTS`)
      return [`==== ${name!} ${version!} ${license}`, ...texts].join('\n\n')
    })
    .join('\n')
}

function noticesIn(dir: string): string[] {
  const files = readdirSync(repoPath(dir)).filter((file) =>
    /^(licen[cs]e|(copyright)?notice)(?!.*\.[cm]?js$)/i.test(file)
  )
  return files.map((file) => readFileSync(join(repoPath(dir), file), 'utf8'))
}

/** Returns the directories between a package and its bundled files. They may hold code under another license. */
function subdirectoriesOf(dir: string, inputs: readonly string[]): string[] {
  const found = new Set<string>()
  for (const input of inputs.filter((one) => one.startsWith(`${dir}/`) && !one.includes('node_modules', dir.length)))
    for (let parent = dirname(input); parent !== dir; parent = dirname(parent)) found.add(parent)
  return [...found].sort()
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
