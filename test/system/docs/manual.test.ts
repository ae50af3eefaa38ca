// Checks the manual against the code: generated sections, links, and the commands and settings in examples.

import { expect } from 'chai'
import { existsSync, readdirSync } from 'node:fs'
import { parse } from 'yaml'

import { BROKER_KEYS, CONTROLLER_KEYS, lookup } from '../../../src/lib/config/keys.ts'
import { repoPath } from '../../support/paths.ts'
import { CHART_SETTINGS_FILE, chartSettings } from './chart-settings.ts'
import { commandLines, findUnknownArguments } from './examples.ts'
import { FIGURES_CHART_FILE, FIGURES_PAGE, figuresChart } from './figures-chart.ts'
import { codeBlocks, localLinks, table } from './markdown.ts'
import { guides, isBrokenLink, pages, sectionNames, read, renderSections, withoutSections } from './pages.ts'
import { GENERATED_SECTIONS } from './generated-sections.ts'

/** About ten minutes of reading. */
const GUIDE_WORDS_MAX = 2_000
/** A numbered feature level, or the release of a node or a cluster. */
const LEVEL_CONDITION =
  /\blevels? \d+|\b(?:(?:broker|controller|node|cluster)s? of|runs?|before|since|from) release \d+\.\d+/gi

const texts = new Map(pages().map((page) => [page, read(page)]))

describe('the manual', () => {
  for (const [page, text] of texts) {
    it(`${page} has up-to-date generated sections (run \`make docs\`)`, () => {
      expect(text).to.equal(renderSections(page, text))
    })

    it(`${page} has no broken links`, () => {
      expect(brokenLinks(page, text)).to.deep.equal([])
    })

    it(`${page} mentions only source files that exist`, () => {
      expect(missingFiles(text)).to.deep.equal([])
    })

    it(`${page} uses only commands and options that exist`, () => {
      expect(commandLines(text).flatMap(findUnknownArguments)).to.deep.equal([])
    })

    it(`${page} uses only settings that exist`, () => {
      const names = codeBlocks(text, 'yaml').flatMap((block) => Object.keys(parse(block) as object))
      expect(names.filter((name) => lookup({ ...BROKER_KEYS, ...CONTROLLER_KEYS }, name) === undefined)).to.deep.equal(
        []
      )
    })
  }

  it('shares its list of settings with the Helm chart (run `make docs`)', () => {
    expect(read(CHART_SETTINGS_FILE)).to.equal(chartSettings())
  })

  it('has an up-to-date chart of the benchmark results (run `make docs`)', () => {
    expect(read(FIGURES_CHART_FILE)).to.equal(figuresChart())
  })

  it('keeps the page of benchmark results short, and generates all its tables', () => {
    const text = read(FIGURES_PAGE)
    expect(text.split(/\s+/).length, 'words').to.be.at.most(GUIDE_WORDS_MAX)
    expect(withoutSections(text).match(/^.*(\||<table).*$/gm), 'hand-written table rows').to.equal(null)
  })

  it('describes the benchmarks without broken links', () => {
    const page = 'test/tools/bench/README.md'
    expect([...brokenLinks(page, read(page)), ...missingFiles(read(page))]).to.deep.equal([])
  })

  it('lists every public gRPC service and method in the reference', () => {
    const sections = read('docs/reference/grpc-api.md').split(/^## /m)
    const files = readdirSync(repoPath('src/proto/weir/v1')).filter((name) => name.endsWith('.proto'))
    const services = files.flatMap((name) => [
      ...read(`src/proto/weir/v1/${name}`).matchAll(/^service (\w+) \{.*?^\}/gms)
    ])
    const missing = services.flatMap(([definition, service]) => {
      const section = sections.find((text) => text.startsWith(`${service}\n`))
      if (section === undefined) return [service]
      const methods = [...definition.matchAll(/^ +rpc (\w+)/gm)].map(([, method]) => method)
      return methods.filter((method) => !section.includes(`| \`${method}\``)).map((method) => `${service}.${method}`)
    })
    expect(services).to.not.have.length(0)
    expect(missing).to.deep.equal([])
  })

  it('links to no test file in the gRPC pages, because the package has none', () => {
    const links = ['docs/grpc.md', 'docs/reference/grpc-api.md', 'docs/reference/records-api.md']
      .map(read)
      .flatMap(localLinks)
    expect(links.filter((target) => /(^|\/)test\//.test(target))).to.deep.equal([])
  })

  it('lists every page in its index', () => {
    const listed = new Set(localLinks(read('docs/README.md')).map((target) => `docs/${target}`))
    expect(pages().filter((page) => !page.endsWith('README.md') && !listed.has(page))).to.deep.equal([])
  })

  it('keeps guides short, and generated sections out of them', () => {
    for (const [page, text] of texts) {
      if (!/^docs\/[^/]+$/.test(page)) continue
      expect(text.split(/\s+/).length, `words in ${page}`).to.be.at.most(GUIDE_WORDS_MAX)
      expect(sectionNames(text), page).to.deep.equal([])
    }
  })

  it('keeps conditions on feature levels out of every guide but the one to upgrading', () => {
    const found = guides()
      .filter((page) => page !== 'docs/upgrading.md')
      .flatMap((page) => levelConditions(read(page)).map((condition) => `${page}: ${condition}`))
    expect(found, 'a new cluster never meets these, so move them to docs/upgrading.md').to.deep.equal([])
  })

  it('never suggests `npx weir`, which can download an unrelated package', () => {
    expect(pages().filter((page) => /npx\s+weir/.test(read(page)))).to.deep.equal([])
  })

  it('includes each generated section exactly once', () => {
    expect([...texts.values()].flatMap(sectionNames).sort()).to.deep.equal(Object.keys(GENERATED_SECTIONS).sort())
  })
})

describe('documentation test helpers', () => {
  it('report broken links', () => {
    const text = '# A `b`, c\n[x](#a-b-c) [y](#nowhere) [z](../README.md) [w](none.md) [v](https://example.org)\n'
    expect(brokenLinks('docs/page.md', text)).to.deep.equal(['#nowhere', 'none.md'])
  })

  it('report references to missing files', () => {
    const text = '`src/lib/ports.ts` `src/none.ts` `broker` `topic/none.ts` `proto/`'
    expect(missingFiles(text)).to.deep.equal(['src/none.ts'])
  })

  it('report unknown commands and options', () => {
    const text =
      '```sh\nnpx weir topic create x -p 3 --config a=b | head\nweir topic mend x\n' +
      'weir topic list --wrong \\\n  --format json\n```\n'
    expect(commandLines(text).flatMap(findUnknownArguments)).to.deep.equal(['topic mend', '--wrong'])
  })

  it('report conditions on feature levels, also in a link or across lines', () => {
    const text = 'Below level 3, or at [feature\nlevel](upgrading.md)\n4, on brokers of release 0.4. Set `log.level`.'
    expect(levelConditions(text)).to.deep.equal(['level 3', 'level 4', 'brokers of release 0.4'])
  })

  it('escape pipe characters in table cells', () => {
    expect(table(['a'], [['b|c']])).to.equal('| a |\n|:--|\n| b\\|c |')
  })
})

function brokenLinks(page: string, text: string): readonly string[] {
  return localLinks(text).filter((target) => isBrokenLink(page, target, text))
}

function levelConditions(text: string): readonly string[] {
  const plain = text.replaceAll(/\]\([^)]*\)|[[*]/g, '').replaceAll(/\s+/g, ' ')
  return plain.match(LEVEL_CONDITION) ?? []
}

/** Returns the source paths that `text` mentions in inline code and that do not exist. */
function missingFiles(text: string): readonly string[] {
  return [...text.matchAll(/`((?:src|broker|controller|proto|test)\/[\w./-]*)`/g)]
    .map((match) => match[1]!)
    .filter((path) => !existsSync(repoPath(path)))
}
