// The interfaces through which a broker starts and closes its components.

export interface Startable {
  start(): void
}

export interface Closeable {
  close(): Promise<unknown> | void
}

/**
 * Closes each component after the previous one has finished closing. Consecutive components that close synchronously
 * are closed in the same tick, so no callback runs between them.
 */
export async function closeInOrder(components: readonly Closeable[]): Promise<void> {
  for (const component of components) {
    const closing = component.close()
    if (closing instanceof Promise) await closing
  }
}
