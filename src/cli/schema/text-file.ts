// Reads a small text file as editors save it: UTF-8 with or without a byte-order mark, or UTF-16 with one.

import { isUtf8 } from 'node:buffer'

import { fileError, UsageError } from '../parse.ts'
import { fileChunks } from '../records/file-chunks.ts'
import { decodeToUtf8 } from '../records/text-encoding.ts'

/** Rejects with a UsageError that names the file. */
export async function readTextFile(
  file: string,
  maxBytes: number,
  chunks: AsyncIterable<Uint8Array> = fileChunks({ file })
): Promise<string> {
  const notText = (problem: string) => new UsageError(`${file}: ${problem}`, 'save the file as UTF-8 text')
  const parts: Uint8Array[] = []
  let bytes = 0
  try {
    for await (const chunk of decodeToUtf8(chunks, undefined)) {
      bytes += chunk.length
      if (bytes > maxBytes) break
      parts.push(chunk)
    }
  } catch (error) {
    throw error instanceof UsageError ? notText(error.message) : fileError(file, error)
  }
  if (bytes > maxBytes) throw new UsageError(`${file} is larger than the limit of ${maxBytes} bytes`)
  const content = Buffer.concat(parts)
  if (!isUtf8(content)) throw notText('invalid UTF-8')
  return content.toString()
}
