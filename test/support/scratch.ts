// Creates temporary directories that are removed after the tests of the enclosing `describe`.

import { before } from 'mocha'

import { makeTempDir } from './paths.ts'

/** Returns a function that creates an empty directory and returns its path. Must be called inside a `describe`. */
export function scratch(name: string): () => string {
  const created: ReturnType<typeof makeTempDir>[] = []
  const removeAll = () => {
    for (const dir of created.splice(0)) dir.remove()
  }
  // Mocha runs `after` hooks in the order of their registration. Register this one last, because the suite's own hooks
  // stop the servers that write to the directories.
  before(function () {
    // Mocha skips the remaining hooks if one of them fails.
    process.once('exit', removeAll)
    this.test!.parent!.afterAll(() => {
      process.off('exit', removeAll)
      removeAll()
    })
  })
  return () => {
    const dir = makeTempDir(name)
    created.push(dir)
    return dir.path
  }
}
