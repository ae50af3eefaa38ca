// The numbers in the manual that no constant can confirm. A pattern exempts only the numbers inside its match.

export const EXEMPTIONS: Readonly<Record<string, readonly RegExp[]>> = {
  /** The manual chose them, as an example or as advice. */
  chosen: [
    /1, 3 or 5 voters|aim for 3 or 5 voters/,
    /at 9 MiB or more/,
    /If 10 partitions are flooded.*/,
    /satisfy a value of 2/,
    /listen on port 7200/,
    /Keep `grpc_read_timeout` at 60 s/,
    /Allow these calls 30 s/,
    /^`attempts` \| `10`/,
    /last 100 records|Wait two minutes for the kubelets|`0.50`|the decimal 0.50/,
    /^`user.id=42`.*|such as user.id=42/,
    /The value: `5`|A number with all digits.*/
  ],
  /** They describe other software, or a standard. */
  foreign: [
    /^[45]\d\d(?:, [45]\d\d)* \||, 413 \||(?:returns|[Rr]ejected with|respond with|always with) [245]\d\d(?:, or 503)?\b/,
    /up to 10 s later|from the default of 5 s|about ten seconds|With a limit of 2|resource type 16/,
    /The limit is 100 MiB by default and 2 GiB at most|`segment.bytes` may be below 1 MiB|default value of 9/,
    /librdkafka 2.11|Java clients 3.3 to 3.7|clients before 4.0|kafka-python 3 |grpcio \(1.86\)|records above 1 MB/,
    /nginx 1.20|HAProxy 2.6|Envoy 1.40|`protoc` 3.15|Helm 4|Wine 8|Raspberry Pi 4|Avro 1.12/,
    /including 83 to 87|frames over about 1 MiB/,
    /edition 2023 or 2024|2019-09 or 2020-12|from 2001 to 2286|powers of 1024/,
    /whose default is 64 KiB|Its default of 64 KiB|as small as 256 KiB|usually 4 MiB|suffice for 1,000/
  ],
  /** They were measured or estimated, and are no limits. */
  measured: [
    /[\d,]+ MB\/s \|.*|32 KiB batches|median of 15 rounds/,
    /^(?:Installed size|Installed packages|CPU time of the import) \|.*|about 5 MB of compiled code/,
    /at 100 kB\/s, kcat.*|up to 700 MB of memory/,
    /about 450,000 partitions|about 190 KiB|about 5 bytes per partition|about 35 bytes, or up to 100|about 900 bytes/,
    /settings change within a second|(?:connections|Changes apply) within two seconds|hosts within about a minute/,
    /^(?:Retention, a trim or a purge|Compaction) \| \d$/,
    /about 2.5 KB|1.5 to 3 KB|id takes about 500 bytes|summary of up to 3 KB|about 20 million waiting/
  ],
  /** They describe a scenario, and a drill or a test measures or runs it. */
  drilled: [
    /(?:is replaced|writes resume) within 3 s|take over within about 2 s/,
    /go from 1 to 3, 5 and 3 controllers|from 3 to 5 brokers and decommission back to 3/,
    /`make test-nodes` on [\d, and]+/
  ],
  /** Earlier releases had them. */
  past: [/\(was [^)]+\)|old defaults, 1,000 and 500|what 0.1 stored|`123`|^At level 1:/]
}
