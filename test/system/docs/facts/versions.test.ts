// Checks the versions in the manual: of Weir, Node.js, Java, Kafka and its APIs.

import { expect } from 'chai'

import { RELEASE_VERSION } from '../../../../src/lib/base/release.ts'
import { firstReleaseOf, NEWEST_FEATURE_LEVEL } from '../../../../src/lib/metadata/feature-level.ts'
import { APIS } from '../../../unit/src/lib/kafka/apis.ts'
import { pages, read } from '../pages.ts'
import { KAFKA_VERSION } from './client-facts.ts'
import { expectOnly } from './manual-statements.ts'
import { numberAfter } from './source-values.ts'

/** The releases of Kafka that the manual names because their behavior changed. */
const KAFKA_MILESTONES = ['0.11', '2.1', '3', '4', '4.0', '4.1']

const RELEASES = Array.from({ length: NEWEST_FEATURE_LEVEL }, (_, index) => firstReleaseOf(index + 1)!)

describe('the versions in the manual', () => {
  it('name this release in tarballs and image tags', () => {
    const named = pages().flatMap((page) =>
      [...read(page).matchAll(/\bweir(?:-client)?[-:](\d+\.\d+\.\d+)/g)].map(([, version]) => `${page}: ${version}`)
    )
    expect(named).to.not.have.length(0)
    expect(named.filter((one) => !one.endsWith(` ${RELEASE_VERSION}`))).to.deep.equal([])
  })

  it('name only releases that exist', () => {
    expectOnly(/(?:[Rr]elease|Weir) (\d+\.\d+)/g, ['0.1', ...RELEASES])
  })

  it('pair each feature level with its first release', () => {
    expectOnly(
      /^(\d+ \| \d+\.\d+) \|/g,
      RELEASES.map((release, index) => `${index + 1} | ${release}`)
    )
    expect(read('docs/upgrading.md')).to.include(`| ${NEWEST_FEATURE_LEVEL} | ${RELEASES.at(-1)} |`)
  })

  it('require the Node.js of package.json', () => {
    expectOnly(/Node\.js ([\d.]+) or (?:later|newer)/g, [/"node": ">=([\d.]+)"/.exec(read('package.json'))![1]!])
  })

  it('list the Node.js versions that `make test-nodes` runs', () => {
    const majors = /^NODES := (.*)$/m.exec(read('Makefile'))![1]!.replaceAll(/\.\S+/g, '')
    expectOnly(/`make test-nodes` on (\d+(?:(?:,| and) \d+)*)/g, [majors.replace(/ (?=\d+$)/, ' and ')])
  })

  it('require the Java of the examples', () => {
    expectOnly(/Java (\d\d)\b/g, [String(numberAfter('examples/java/pom.xml', '<maven.compiler.release>'))])
  })

  it('compare Weir with the Kafka of the tests', () => {
    expectOnly(/Kafka (\d+(?:\.\d+)?)/g, [String(KAFKA_VERSION), ...KAFKA_MILESTONES])
  })

  it('list as missing only the Kafka APIs and versions that are not served', () => {
    const section = /^## Unsupported features$(.*?)^## /ms.exec(read('docs/kafka.md'))![1]!
    const cells = section.match(/^\|.*/gm)!.map((row) => row.split('|')[2]!)
    const served = APIS.flatMap(({ last, name }) =>
      [...cells.join().matchAll(new RegExp(String.raw`\b${name}\b(?: (\d+))?`, 'g'))]
        .filter(([, version]) => Number(version) !== last + 1)
        .map(([text]) => `docs/kafka.md lists ${text} as missing, but the first missing version is ${last + 1}`)
    )
    expect(served).to.deep.equal([])
  })
})
