// The parts of node-forge that Weir uses. The build embeds them in this module.

export { asn1, pkcs12, pki } from 'node-forge'
