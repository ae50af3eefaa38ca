// Tests that docs/internals/code-layout.md describes every folder, and that its import tables follow the rules.

import { expect } from 'chai'
import { existsSync, readdirSync } from 'node:fs'
import { posix } from 'node:path'

import { repoPath, sourceFiles } from '../../support/paths.ts'
import { expandPattern, importTables, readLayers } from './import-table.ts'
import { read, withoutSections } from './pages.ts'

/** The page describes the tests down to their suites and tools. Unit tests mirror the source tree. */
const TEST_FOLDER = /^test\/((system|tools)\/[^/]+|[^/]+)/

/** Returns the folders in the first column of the tables whose heading is "Folder". */
function describedFolders(page: string): string[] {
  const tables = withoutSections(read(page)).match(/^\| Folder \|.*\n(\|.*\n)+/gm) ?? []
  const cells = tables.flatMap((text) => text.match(/^\|[^|]+/gm)!)
  return cells.flatMap((cell) => [...cell.matchAll(/`([^`]+)`/g)].map((match) => match[1]!))
}

describe('the code layout', () => {
  const features = readdirSync(repoPath('broker/features'), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => `broker/features/${name}`)
  const described = [
    ...describedFolders('docs/internals/code-layout.md'),
    ...features.flatMap((feature) => [
      feature,
      ...describedFolders(`${feature}/README.md`).map((name) => `${feature}/${name}`)
    ])
  ]

  it("describes every folder with source files, or leaves it to a feature's README", () => {
    const folders = sourceFiles()
      .map((file) => posix.dirname(file))
      .map((folder) => TEST_FOLDER.exec(folder)?.[0] ?? folder)
    expect([...new Set(folders)].filter((folder) => !described.includes(folder))).to.deep.equal([])
  })

  it('describes each folder once, and none that is missing', () => {
    expect(described.filter((folder, index) => described.indexOf(folder) !== index)).to.deep.equal([])
    expect(described.filter((folder) => !existsSync(repoPath(folder)))).to.deep.equal([])
  })

  it('takes its imports from rules that name only existing paths', () => {
    const paths = readLayers().flatMap(({ imports }) => imports)
    expect(paths).to.include('broker/log/')
    expect(paths.filter((path) => !existsSync(repoPath(path.replace(/\*.*/, ''))))).to.deep.equal([])
  })

  it('expands the alternatives of a pattern, and rejects one that it cannot list', () => {
    expect(expandPattern('^a/(b/|(c|d)-e[.]ts$)')).to.deep.equal(['a/b/', 'a/c-e.ts', 'a/d-e.ts'])
    expect(expandPattern('^a/[^/]+[.]ts$')).to.deep.equal(['a/*.ts'])
    expect(() => expandPattern('^a/(?!b/)')).to.throw('cannot list the paths')
  })

  it('shows what a layer may import, and which common modules it may not', () => {
    const files = ['a', 'b', 'c', 'd'].map((name) => `src/lib/os/${name}.ts`)
    const imports = ['one/', 'two/x.ts', 'two/sub/', 'src/lib/base/', 'src/lib/rpc/', ...files]
    expect(importTables([{ path: 'one/', imports }]))
      .to.contain('| `one` | `two/sub`, `two/x.ts` | `rpc`, 4 files of `os` |')
      .and.contain('| `src/lib/base` |  |')
      .and.contain('| `src/lib/ports.ts` | `one` |')
  })
})
