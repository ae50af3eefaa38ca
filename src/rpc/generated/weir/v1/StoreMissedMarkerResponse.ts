// Original file: proto/link.proto


export interface StoreMissedMarkerResponse {
}

export interface StoreMissedMarkerResponse__Output {
}
