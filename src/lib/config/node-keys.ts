// The settings that brokers and controllers have in common.

import { ADDRESS, FOREVER, MIB, NODE_ID_MAX, type KeyTable } from './key.ts'
import { OAUTH_KEYS } from './oauth-keys.ts'

export const PATH_FORMAT = 'a path, with ~ and $HOME written out, because Weir does not expand them'
export const PATH_OR_NONE = /^(?![~$])[^\0]*$/
const SASL_MECHANISMS = new RegExp(
  '^$|^(M)( *, *(M))*$'.replaceAll('M', 'PLAIN|SCRAM-SHA-256|SCRAM-SHA-512|OAUTHBEARER')
)
const PRINCIPALS = /^$|^ *User:[^;]+(; *User:[^;]+)*$/
export const ADDRESS_OR_OFF = /^$|^(\[[0-9a-fA-F:.]+\]|[A-Za-z0-9._-]+):\d{1,5}$/

export const NODE_KEYS = {
  'node.id': {
    type: 'int',
    unit: 'id',
    min: 0,
    max: NODE_ID_MAX,
    default: 0,
    required: true,
    doc: 'The id of this node. It must be unique among the brokers; controllers are numbered separately'
  },
  'cluster.id': {
    type: 'text',
    default: '',
    form: /^[A-Za-z0-9_-]{1,64}$/,
    expected: '1 to 64 of [A-Za-z0-9_-]',
    required: true,
    doc: 'The id of the cluster. Nodes with a different cluster id are rejected'
  },
  listen: {
    type: 'text',
    default: '',
    form: ADDRESS,
    expected: 'host:port',
    required: true,
    doc: 'The address (host:port) of the gRPC listener. Port 0 selects a free port'
  },
  advertised: {
    type: 'text',
    default: 'auto',
    form: /^auto$|:\d{1,5}$/,
    expected: 'auto or host:port',
    doc:
      'The gRPC address that a broker advertises to clients and other nodes. `auto` uses the listen address, or ' +
      "one of the machine's addresses when listening on 0.0.0.0 or [::]. A controller uses it only to " +
      'introduce itself with `quorum.join`'
  },
  http: {
    type: 'text',
    default: '',
    form: ADDRESS_OR_OFF,
    expected: 'host:port or empty',
    doc:
      "The address (host:port) of the HTTP endpoint that serves /metrics, /health and a broker's /console/. An empty " +
      'value disables it'
  },
  'tls.mode': {
    type: 'enum',
    values: ['off', 'accepted', 'used', 'required'],
    default: 'off',
    doc:
      'How this node uses TLS. With `accepted`, it accepts both TLS and plaintext connections. With `used`, it ' +
      'accepts both and uses TLS for outgoing connections. With `required`, it accepts and opens only TLS connections'
  },
  'tls.cert.file': {
    type: 'text',
    default: '',
    form: PATH_OR_NONE,
    expected: PATH_FORMAT,
    doc: "The PEM file that contains this node's certificate, followed by any intermediate certificates"
  },
  'tls.key.file': {
    type: 'text',
    default: '',
    form: PATH_OR_NONE,
    expected: PATH_FORMAT,
    doc: "The PEM file that contains this node's private key. If empty, the key is read from tls.cert.file"
  },
  'tls.ca.file': {
    type: 'text',
    default: '',
    form: PATH_OR_NONE,
    expected: PATH_FORMAT,
    doc: 'The PEM file that contains the certificate authorities (CAs) trusted to issue node and client certificates'
  },
  'tls.crl.file': {
    type: 'text',
    default: '',
    form: PATH_OR_NONE,
    expected: PATH_FORMAT,
    doc: 'The PEM file that contains certificate revocation lists (CRLs). If empty, revocation is not checked'
  },
  'tls.client.auth': {
    type: 'enum',
    values: ['required', 'none'],
    default: 'required',
    doc: 'Whether clients must present a certificate when tls.mode=required. Nodes must always present one'
  },
  'ssl.principal.mapping.rules': {
    type: 'text',
    default: '',
    form: /^[^\0]{0,10000}$/,
    expected: 'up to 10000 characters, such as RULE:^CN=(.*?),OU=Services.*$/$1/L,DEFAULT',
    doc:
      "Rules, in Kafka's syntax, that map the subject of a client certificate to a user name. If empty, the " +
      'common name (CN) is used, and an ambiguous subject is rejected'
  },
  'sasl.enabled.mechanisms': {
    type: 'text',
    default: '',
    joinsList: true,
    form: SASL_MECHANISMS,
    expected: 'some of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, with commas',
    doc:
      'The SASL mechanisms with which clients can authenticate by password or token. An empty value disables ' +
      'SASL. Clients with a certificate can skip SASL'
  },
  ...OAUTH_KEYS,
  'connections.max.reauth.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: 0,
    doc:
      'How long a SASL session lasts before the client must re-authenticate, which Kafka clients do ' +
      'automatically. With 0, the session lasts until the connection closes or the token expires'
  },
  'super.users': {
    type: 'text',
    default: '',
    form: PRINCIPALS,
    expected: 'User:admin;User:ops',
    doc:
      'The users who are allowed to perform any operation. Setting this enables authorization: all other users ' +
      'need an ACL'
  },
  'allow.everyone.if.no.acl.found': {
    type: 'bool',
    default: false,
    doc:
      'Whether all users may access a topic, group or cluster resource that has no ACLs. Applies only when ' +
      'super.users is set'
  },
  'data.dir': {
    type: 'text',
    default: '',
    form: /^(?![~$])[^\0]+$/,
    required: true,
    expected: PATH_FORMAT,
    doc: 'The directory in which this node stores its data. It is locked while the node runs and cannot be shared'
  },
  'log.level': {
    type: 'enum',
    values: ['debug', 'info', 'warn', 'error', 'silent'],
    default: 'info',
    dynamic: true,
    doc: 'The minimum severity of the log lines that are written'
  },
  'max.request.bytes': {
    type: 'int',
    unit: 'bytes',
    min: MIB,
    max: 100 * MIB,
    default: 16 * MIB,
    doc: 'The maximum size of a request from a gRPC or Kafka client. With the default value, Kafka clients may send 100 MiB'
  },
  'grpc.max.connections': {
    type: 'int',
    unit: 'connections',
    min: 1,
    max: 1_000_000,
    default: 20_000,
    doc:
      'The maximum number of connections to the gRPC listener. With tls.mode=required, connections from other ' +
      'nodes are exempt'
  },
  'grpc.max.connections.per.ip': {
    type: 'int',
    unit: 'connections',
    min: 1,
    max: 1_000_000,
    default: 10_000,
    doc: 'The maximum number of connections to the gRPC listener from one IP address'
  },
  'grpc.max.concurrent.streams': {
    type: 'int',
    unit: 'streams',
    min: 100,
    max: 1_000_000,
    default: 20_000,
    doc:
      'The maximum number of concurrent calls and streams on one gRPC connection. Additional calls are queued ' +
      'by the client'
  }
} as const satisfies KeyTable
