// Temporary directories, removed after the tests of the calling `describe`.

import { after } from 'mocha'

import { makeTempDir } from './paths.ts'

/** Call it in a `describe`. Each call of the result creates an empty directory and returns its path. */
export function scratch(name: string): () => string {
  const made: ReturnType<typeof makeTempDir>[] = []
  after(() => {
    for (const dir of made.splice(0)) dir.remove()
  })
  return () => {
    const dir = makeTempDir(name)
    made.push(dir)
    return dir.path
  }
}
