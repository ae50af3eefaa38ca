// Creates temporary directories that are removed after the tests of the enclosing `describe`.

import { after } from 'mocha'

import { makeTempDir } from './paths.ts'

/** Returns a function that creates an empty directory and returns its path. Must be called inside a `describe`. */
export function scratch(name: string): () => string {
  const created: ReturnType<typeof makeTempDir>[] = []
  after(() => {
    for (const dir of created.splice(0)) dir.remove()
  })
  return () => {
    const dir = makeTempDir(name)
    created.push(dir)
    return dir.path
  }
}
