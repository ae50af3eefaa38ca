// Serves the built user interface from dist/console, which holds a Brotli and a gzip copy of each asset.

import { readdir, readFile } from 'node:fs/promises'

import { ApiError, notFound } from '../../http/server/api-error.ts'
import { errnoOf } from '../../../lib/os/disk-error.ts'
import { Hono, getMimeType } from '../../http/server/hono-package.ts'
import type { ConsoleContext, ConsoleEnv } from './context.ts'

const DIRECTORY = new URL('../../../../console/', import.meta.url)
const INDEX = 'index.html'
/** The content encodings and their file name suffixes, in order of preference. */
const ENCODINGS = [
  ['br', '.br'],
  ['gzip', '.gz']
] as const

type Files = ReadonlyMap<string, Uint8Array<ArrayBuffer>>

export function assetRoutes(): Hono<ConsoleEnv> {
  let files: Files | undefined
  /** A request only selects among the loaded files, so its path never reaches the file system. */
  const serve = async (c: ConsoleContext, name: string) => {
    const loaded = (files ??= await loadFiles())
    const accepted = acceptedEncodings(c)
    const [encoding, suffix = ''] =
      ENCODINGS.find(([one, end]) => accepted.includes(one) && loaded.has(name + end)) ?? []
    const file = loaded.get(name + suffix)
    if (file === undefined) throw notFound('the console has no such file', 'reload the page')
    const body = name === INDEX ? withRelativeLinks(file, c) : file
    return c.body(body, 200, {
      'content-type': getMimeType(name) ?? 'application/octet-stream',
      'content-length': String(body.length),
      // The name of every other file contains a hash of its content.
      'cache-control': name === INDEX ? 'no-cache' : 'max-age=31536000, immutable',
      vary: 'accept-encoding',
      ...(encoding !== undefined && { 'content-encoding': encoding })
    })
  }
  return new Hono<ConsoleEnv>()
    .get('/assets/*', (c) => serve(c, c.req.path.slice('/console/'.length)))
    .get('/*', (c) => serve(c, INDEX))
}

/** Links the assets relative to the requested page, so that a proxy can serve the console under any path. */
function withRelativeLinks(index: Uint8Array, c: ConsoleContext): Uint8Array<ArrayBuffer> {
  const depth = new URL(c.req.url).pathname.slice('/console/'.length).split('/').length - 1
  const html = new TextDecoder().decode(index).replaceAll('"./assets/', `"${'../'.repeat(depth)}assets/`)
  return new Uint8Array(Buffer.from(html))
}

function acceptedEncodings(c: ConsoleContext): readonly string[] {
  return (c.req.header('accept-encoding') ?? '')
    .split(',')
    .filter((item) => !/;\s*q=0(\.0*)?\s*$/.test(item))
    .map((item) => item.split(';', 1)[0]!.trim())
}

async function loadFiles(): Promise<Files> {
  const load = async (name: string) => [name, new Uint8Array(await readFile(new URL(name, DIRECTORY)))] as const
  try {
    const assets = await readdir(new URL('assets/', DIRECTORY))
    return new Map(await Promise.all([INDEX, ...assets.map((name) => `assets/${name}`)].map(load)))
  } catch (error) {
    if (errnoOf(error) !== 'ENOENT') throw error
    throw new ApiError(
      503,
      'CONSOLE_UNAVAILABLE',
      "the console's files are missing in dist/console",
      'run `make build`'
    )
  }
}
