// Identifies the methods of the `Records` service. Its clients act on gRPC status codes alone, whereas those of the other
// services rely on the codes of earlier releases.

export function isRecordsMethod(path: string): boolean {
  return path.startsWith('/weir.v1.Records/')
}
