// The manual says what the code says: generated parts, links, command lines and settings in examples.

import { expect } from 'chai'
import { existsSync } from 'node:fs'
import { posix } from 'node:path'
import { parse } from 'yaml'

import { BROKER_KEYS, CONTROLLER_KEYS, lookup } from '../../src/config/keys.ts'
import { repoPath } from '../support/paths.ts'
import { commandLines, unknownIn } from './examples.ts'
import { anchors, codeBlocks, localLinks, table } from './markdown.ts'
import { pages, partsIn, read, rendered } from './pages.ts'
import { PARTS } from './parts.ts'

const texts = new Map(pages().map((page) => [page, read(page)]))

describe('the manual', () => {
  for (const [page, text] of texts) {
    it(`${page} says what the code says (\`make docs\` updates it)`, () => {
      expect(text).to.equal(rendered(text))
    })

    it(`${page} links to what there is`, () => {
      expect(brokenLinks(page, text)).to.deep.equal([])
    })

    it(`${page} names files that there are`, () => {
      expect(missingFiles(text)).to.deep.equal([])
    })

    it(`${page} shows command lines that there are`, () => {
      expect(commandLines(text).flatMap(unknownIn)).to.deep.equal([])
    })

    it(`${page} shows settings that there are`, () => {
      const names = codeBlocks(text, 'yaml').flatMap((block) => Object.keys(parse(block) as object))
      expect(names.filter((name) => lookup({ ...BROKER_KEYS, ...CONTROLLER_KEYS }, name) === undefined)).to.deep.equal(
        []
      )
    })
  }

  it('has every generated part on one page', () => {
    expect([...texts.values()].flatMap(partsIn).sort()).to.deep.equal(Object.keys(PARTS).sort())
  })
})

describe('the checks of the manual', () => {
  it('find broken links', () => {
    const text = '# A `b`, c\n[x](#a-b-c) [y](#nowhere) [z](../README.md) [w](none.md) [v](https://example.org)\n'
    expect(brokenLinks('docs/page.md', text)).to.deep.equal(['#nowhere', 'none.md'])
  })

  it('find names of missing files', () => {
    const text = '`src/ports.ts` `src/none.ts` `broker` `topic/none.ts` `proto/`'
    expect(missingFiles(text)).to.deep.equal(['src/none.ts'])
  })

  it('find unknown commands and options', () => {
    const text =
      '```sh\nnpx weir topic create x -p 3 --config a=b | head\nweir topic mend x\n' +
      'weir topic list --wrong \\\n  --format json\n```\n'
    expect(commandLines(text).flatMap(unknownIn)).to.deep.equal(['topic mend', '--wrong'])
  })

  it('make tables of cells with bars', () => {
    expect(table(['a'], [['b|c']])).to.equal('| a |\n|:--|\n| b\\|c |')
  })
})

function brokenLinks(page: string, text: string): readonly string[] {
  return localLinks(text).filter((target) => {
    const [path = '', anchor] = target.split('#')
    const file = path === '' ? page : posix.join(posix.dirname(page), path)
    if (path !== '' && !existsSync(repoPath(file))) return true
    return anchor !== undefined && !anchors(path === '' ? text : read(file)).has(anchor)
  })
}

/** Files and folders of the sources, named as code in `text`, that do not exist. */
function missingFiles(text: string): readonly string[] {
  return [...text.matchAll(/`((?:src|broker|controller|proto|test)\/[\w./-]*)`/g)]
    .map((match) => match[1]!)
    .filter((path) => !existsSync(repoPath(path)))
}
