// Tests that the package declares exactly the dependencies that its code loads, and lists those that it embeds.

import { expect } from 'chai'
import { existsSync, readFileSync } from 'node:fs'
import { isBuiltin } from 'node:module'

import { builtPath, repoPath, sourceFiles } from '../../support/paths.ts'

const LOAD =
  /(?:^import [^'"]*|^export [^'"=]* from |\bimport\(|= require\(|\.url\)\(|loadNativePackage\()'([@a-z][^']*)'/gm

const manifest = JSON.parse(readFileSync(repoPath('package.json'), 'utf8')) as Record<string, object>
const declared = Object.keys({ ...manifest['dependencies'], ...manifest['optionalDependencies'] })
const shipped = sourceFiles().filter((file) => !/^(test|src\/tools)\//.test(file) && existsSync(builtPath(file)))

function packagesIn(paths: readonly string[]): string[] {
  const modules = paths.flatMap((path) => Array.from(readFileSync(path, 'utf8').matchAll(LOAD), (match) => match[1]!))
  return [...new Set(modules.filter((name) => !isBuiltin(name)).map((name) => /^(@[^/]+\/)?[^/]+/.exec(name)![0]))]
}

describe('the dependencies of the package', () => {
  it('are at most 25, and are those that the compiled code loads', () => {
    expect(declared).to.have.length.at.most(25)
    expect(packagesIn(shipped.map(builtPath))).to.have.members(declared)
  })

  it('are listed with their version and license if they are embedded', () => {
    const licences = readFileSync(repoPath('dist/bundle/licences.txt'), 'utf8')
    const embedded = packagesIn(shipped.map((file) => repoPath(file))).filter((name) => !declared.includes(name))
    expect(embedded).to.include('@aws-sdk/client-s3')
    for (const name of embedded) expect(licences, name).to.match(new RegExp(`^==== ${name} [\\d.]+ \\S`, 'm'))
  })

  it('are listed with the license text of the code that they embed themselves', () => {
    const licences = readFileSync(repoPath('dist/bundle/licences.txt'), 'utf8')
    const textOf = (name: string) => licences.split(/^==== /m).find((entry) => entry.startsWith(`${name} `))
    expect(textOf('@bokuweb/zstd-wasm')).to.match(/Meta Platforms[^]*Redistribution and use[^]*Emscripten/)
    expect(textOf('protobufjs')).to.contain('Google Inc.')
  })
})
