// Generates and compiles stubs in copies of proto/ and src/proto, as a newcomer and as an existing build would.
// `make proto-builds` installs buf, and puts it on the PATH.

import { expect } from 'chai'
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'

import { repoPath } from '../../support/paths.ts'
import { scratch } from '../../support/scratch.ts'
import { codeBlocks, localLinks } from '../docs/markdown.ts'
import { isBrokenLink, read } from '../docs/pages.ts'
import { run, skip, tailOf, versionOf } from '../interop/external-program.ts'

const TIMEOUT_MS = 500_000
/** What `buf generate` leaves in a checkout. */
const OUTPUT = /proto\/(go\.mod|go\.sum|weirv1)$/

function requireTools(context: Mocha.Context, ...tools: readonly string[]): void {
  const missing = tools.find((tool) => versionOf(tool, tool === 'go' ? 'version' : '--version') === undefined)
  if (missing !== undefined) skip(context, `${missing} not found on the PATH`)
}

async function shell(directory: string, script: string): Promise<void> {
  const args = ['-ec', `cd "$1"; export BUF_CACHE_DIR="$PWD/.buf-cache"\n${script}`, 'sh', directory]
  const result = await run('sh', args, { timeoutMs: TIMEOUT_MS })
  expect(result.code, `${script}\n${tailOf(result)}`).to.equal(0)
}

function copy(source: string, target: string): string {
  cpSync(repoPath(source), target, { recursive: true, filter: (path) => !OUTPUT.test(path) })
  return target
}

/** Writes a Go module `shop` whose program uses the stubs in the package `path`, which must be named `name`. */
function writeShop(directory: string, path: string, name: string): void {
  const plugins = repoPath('src/proto/go-plugins')
  writeFileSync(join(directory, 'go.mod'), read('src/proto/go-plugins/go.mod').replace('module weir', 'module shop'))
  cpSync(join(plugins, 'go.sum'), join(directory, 'go.sum'))
  const program = `package main\nimport "${path}"\nfunc main() { ${name}.NewRecordsClient(nil) }\n`
  writeFileSync(join(directory, 'main.go'), program)
}

describe('the proto directories', function () {
  this.timeout(TIMEOUT_MS)
  const newDir = scratch('proto-directories')

  for (const source of ['proto', 'src/proto']) {
    const page = `${source}/README.md`

    it(`${page} says where new projects start, and has no broken links`, () => {
      expect(read(page)).to.match(/New projects start (here|in \[`src\/proto`)/)
      expect(localLinks(read(page)).filter((target) => isBrokenLink(page, target))).to.deep.equal([])
    })

    it(`\`buf generate\` and \`go build ./...\` work in ${source}, also a second time`, async function () {
      requireTools(this, 'buf', 'go')
      const directory = copy(source, newDir())
      await shell(directory, 'buf generate\ngo build ./...')
      expect(readdirSync(join(directory, 'weirv1')))
        .to.include('records_grpc.pb.go')
        .and.not.include('raft.pb.go')
      await shell(directory, codeBlocks(read(page), 'sh')[0]!)
    })

    it(`\`buf generate\` in a copy of ${source} adds a package to the Go module around it`, async function () {
      requireTools(this, 'buf', 'go')
      const shop = newDir()
      const directory = copy(source, join(shop, 'api'))
      writeShop(shop, 'shop/api/weirv1', 'weirv1')
      await shell(directory, 'buf generate')
      expect(existsSync(join(directory, 'go.mod'))).to.equal(false)
      await shell(shop, 'go build ./...')
    })
  }

  describe('an existing build that compiles a copy of proto/ recursively', () => {
    const filesIn = (directory: string, extension: string) =>
      readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith(extension))

    it('keeps its own Go package with buf', async function () {
      requireTools(this, 'buf', 'go')
      const shop = newDir()
      const opt = filesIn(copy('proto', join(shop, 'proto')), '.proto').map((name) => `M${name}=shop/proto`)
      const plugins = ['protoc-gen-go', 'protoc-gen-go-grpc'].map((name) => ({
        local: ['go', 'tool', name],
        out: 'proto',
        opt: ['paths=source_relative', ...opt]
      }))
      writeShop(shop, 'shop/proto', 'proto')
      writeFileSync(join(shop, 'buf.yaml'), JSON.stringify({ version: 'v2', modules: [{ path: 'proto' }] }))
      writeFileSync(join(shop, 'buf.gen.yaml'), JSON.stringify({ version: 'v2', plugins }))
      await shell(shop, 'buf generate\ngo build ./...')
    })

    it('keeps its Java classes with protoc, which Maven and Gradle run', async function () {
      requireTools(this, 'protoc')
      const directory = copy('proto', newDir())
      await shell(directory, `protoc -I. --java_out=. ${filesIn(directory, '.proto').join(' ')}`)
      const classes = filesIn(directory, '.java')
      expect(classes).to.include('weir/v1/RecordsOuterClass.java').and.have.length(filesIn(directory, '.proto').length)
      for (const name of classes) {
        expect(readFileSync(join(directory, name), 'utf8'), basename(name)).to.include('\npackage weir.v1;')
      }
    })
  })
})
