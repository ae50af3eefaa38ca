import type * as grpc from '@grpc/grpc-js';
import type { MessageTypeDefinition } from '@grpc/proto-loader';

import type { CheckSchemaRequest as _weir_v1_CheckSchemaRequest, CheckSchemaRequest__Output as _weir_v1_CheckSchemaRequest__Output } from './weir/v1/CheckSchemaRequest.ts';
import type { CheckSchemaResponse as _weir_v1_CheckSchemaResponse, CheckSchemaResponse__Output as _weir_v1_CheckSchemaResponse__Output } from './weir/v1/CheckSchemaResponse.ts';
import type { DeleteSchemaSettingRequest as _weir_v1_DeleteSchemaSettingRequest, DeleteSchemaSettingRequest__Output as _weir_v1_DeleteSchemaSettingRequest__Output } from './weir/v1/DeleteSchemaSettingRequest.ts';
import type { DeleteSchemaVersionRequest as _weir_v1_DeleteSchemaVersionRequest, DeleteSchemaVersionRequest__Output as _weir_v1_DeleteSchemaVersionRequest__Output } from './weir/v1/DeleteSchemaVersionRequest.ts';
import type { DeleteSchemasResponse as _weir_v1_DeleteSchemasResponse, DeleteSchemasResponse__Output as _weir_v1_DeleteSchemasResponse__Output } from './weir/v1/DeleteSchemasResponse.ts';
import type { DeleteSubjectRequest as _weir_v1_DeleteSubjectRequest, DeleteSubjectRequest__Output as _weir_v1_DeleteSubjectRequest__Output } from './weir/v1/DeleteSubjectRequest.ts';
import type { GetSchemaRequest as _weir_v1_GetSchemaRequest, GetSchemaRequest__Output as _weir_v1_GetSchemaRequest__Output } from './weir/v1/GetSchemaRequest.ts';
import type { GetSchemaResponse as _weir_v1_GetSchemaResponse, GetSchemaResponse__Output as _weir_v1_GetSchemaResponse__Output } from './weir/v1/GetSchemaResponse.ts';
import type { GetSchemaSettingRequest as _weir_v1_GetSchemaSettingRequest, GetSchemaSettingRequest__Output as _weir_v1_GetSchemaSettingRequest__Output } from './weir/v1/GetSchemaSettingRequest.ts';
import type { GetSchemaVersionRequest as _weir_v1_GetSchemaVersionRequest, GetSchemaVersionRequest__Output as _weir_v1_GetSchemaVersionRequest__Output } from './weir/v1/GetSchemaVersionRequest.ts';
import type { ListSchemaReferrersRequest as _weir_v1_ListSchemaReferrersRequest, ListSchemaReferrersRequest__Output as _weir_v1_ListSchemaReferrersRequest__Output } from './weir/v1/ListSchemaReferrersRequest.ts';
import type { ListSchemaReferrersResponse as _weir_v1_ListSchemaReferrersResponse, ListSchemaReferrersResponse__Output as _weir_v1_ListSchemaReferrersResponse__Output } from './weir/v1/ListSchemaReferrersResponse.ts';
import type { ListSchemaVersionsRequest as _weir_v1_ListSchemaVersionsRequest, ListSchemaVersionsRequest__Output as _weir_v1_ListSchemaVersionsRequest__Output } from './weir/v1/ListSchemaVersionsRequest.ts';
import type { ListSchemaVersionsResponse as _weir_v1_ListSchemaVersionsResponse, ListSchemaVersionsResponse__Output as _weir_v1_ListSchemaVersionsResponse__Output } from './weir/v1/ListSchemaVersionsResponse.ts';
import type { ListSubjectsRequest as _weir_v1_ListSubjectsRequest, ListSubjectsRequest__Output as _weir_v1_ListSubjectsRequest__Output } from './weir/v1/ListSubjectsRequest.ts';
import type { ListSubjectsResponse as _weir_v1_ListSubjectsResponse, ListSubjectsResponse__Output as _weir_v1_ListSubjectsResponse__Output } from './weir/v1/ListSubjectsResponse.ts';
import type { LookupSchemaRequest as _weir_v1_LookupSchemaRequest, LookupSchemaRequest__Output as _weir_v1_LookupSchemaRequest__Output } from './weir/v1/LookupSchemaRequest.ts';
import type { RegisterSchemaRequest as _weir_v1_RegisterSchemaRequest, RegisterSchemaRequest__Output as _weir_v1_RegisterSchemaRequest__Output } from './weir/v1/RegisterSchemaRequest.ts';
import type { RegistrySummary as _weir_v1_RegistrySummary, RegistrySummary__Output as _weir_v1_RegistrySummary__Output } from './weir/v1/RegistrySummary.ts';
import type { SchemaConfig as _weir_v1_SchemaConfig, SchemaConfig__Output as _weir_v1_SchemaConfig__Output } from './weir/v1/SchemaConfig.ts';
import type { SchemaConfigResponse as _weir_v1_SchemaConfigResponse, SchemaConfigResponse__Output as _weir_v1_SchemaConfigResponse__Output } from './weir/v1/SchemaConfigResponse.ts';
import type { SchemaDefinition as _weir_v1_SchemaDefinition, SchemaDefinition__Output as _weir_v1_SchemaDefinition__Output } from './weir/v1/SchemaDefinition.ts';
import type { SchemaModeResponse as _weir_v1_SchemaModeResponse, SchemaModeResponse__Output as _weir_v1_SchemaModeResponse__Output } from './weir/v1/SchemaModeResponse.ts';
import type { SchemaReference as _weir_v1_SchemaReference, SchemaReference__Output as _weir_v1_SchemaReference__Output } from './weir/v1/SchemaReference.ts';
import type { SchemaRejection as _weir_v1_SchemaRejection, SchemaRejection__Output as _weir_v1_SchemaRejection__Output } from './weir/v1/SchemaRejection.ts';
import type { SchemaVersion as _weir_v1_SchemaVersion, SchemaVersion__Output as _weir_v1_SchemaVersion__Output } from './weir/v1/SchemaVersion.ts';
import type { SchemaVersionResponse as _weir_v1_SchemaVersionResponse, SchemaVersionResponse__Output as _weir_v1_SchemaVersionResponse__Output } from './weir/v1/SchemaVersionResponse.ts';
import type { SchemasClient as _weir_v1_SchemasClient, SchemasDefinition as _weir_v1_SchemasDefinition } from './weir/v1/Schemas.ts';
import type { SetSchemaConfigRequest as _weir_v1_SetSchemaConfigRequest, SetSchemaConfigRequest__Output as _weir_v1_SetSchemaConfigRequest__Output } from './weir/v1/SetSchemaConfigRequest.ts';
import type { SetSchemaModeRequest as _weir_v1_SetSchemaModeRequest, SetSchemaModeRequest__Output as _weir_v1_SetSchemaModeRequest__Output } from './weir/v1/SetSchemaModeRequest.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  weir: {
    v1: {
      CheckSchemaRequest: MessageTypeDefinition<_weir_v1_CheckSchemaRequest, _weir_v1_CheckSchemaRequest__Output>
      CheckSchemaResponse: MessageTypeDefinition<_weir_v1_CheckSchemaResponse, _weir_v1_CheckSchemaResponse__Output>
      DeleteSchemaSettingRequest: MessageTypeDefinition<_weir_v1_DeleteSchemaSettingRequest, _weir_v1_DeleteSchemaSettingRequest__Output>
      DeleteSchemaVersionRequest: MessageTypeDefinition<_weir_v1_DeleteSchemaVersionRequest, _weir_v1_DeleteSchemaVersionRequest__Output>
      DeleteSchemasResponse: MessageTypeDefinition<_weir_v1_DeleteSchemasResponse, _weir_v1_DeleteSchemasResponse__Output>
      DeleteSubjectRequest: MessageTypeDefinition<_weir_v1_DeleteSubjectRequest, _weir_v1_DeleteSubjectRequest__Output>
      GetSchemaRequest: MessageTypeDefinition<_weir_v1_GetSchemaRequest, _weir_v1_GetSchemaRequest__Output>
      GetSchemaResponse: MessageTypeDefinition<_weir_v1_GetSchemaResponse, _weir_v1_GetSchemaResponse__Output>
      GetSchemaSettingRequest: MessageTypeDefinition<_weir_v1_GetSchemaSettingRequest, _weir_v1_GetSchemaSettingRequest__Output>
      GetSchemaVersionRequest: MessageTypeDefinition<_weir_v1_GetSchemaVersionRequest, _weir_v1_GetSchemaVersionRequest__Output>
      ListSchemaReferrersRequest: MessageTypeDefinition<_weir_v1_ListSchemaReferrersRequest, _weir_v1_ListSchemaReferrersRequest__Output>
      ListSchemaReferrersResponse: MessageTypeDefinition<_weir_v1_ListSchemaReferrersResponse, _weir_v1_ListSchemaReferrersResponse__Output>
      ListSchemaVersionsRequest: MessageTypeDefinition<_weir_v1_ListSchemaVersionsRequest, _weir_v1_ListSchemaVersionsRequest__Output>
      ListSchemaVersionsResponse: MessageTypeDefinition<_weir_v1_ListSchemaVersionsResponse, _weir_v1_ListSchemaVersionsResponse__Output>
      ListSubjectsRequest: MessageTypeDefinition<_weir_v1_ListSubjectsRequest, _weir_v1_ListSubjectsRequest__Output>
      ListSubjectsResponse: MessageTypeDefinition<_weir_v1_ListSubjectsResponse, _weir_v1_ListSubjectsResponse__Output>
      LookupSchemaRequest: MessageTypeDefinition<_weir_v1_LookupSchemaRequest, _weir_v1_LookupSchemaRequest__Output>
      RegisterSchemaRequest: MessageTypeDefinition<_weir_v1_RegisterSchemaRequest, _weir_v1_RegisterSchemaRequest__Output>
      RegistrySummary: MessageTypeDefinition<_weir_v1_RegistrySummary, _weir_v1_RegistrySummary__Output>
      SchemaConfig: MessageTypeDefinition<_weir_v1_SchemaConfig, _weir_v1_SchemaConfig__Output>
      SchemaConfigResponse: MessageTypeDefinition<_weir_v1_SchemaConfigResponse, _weir_v1_SchemaConfigResponse__Output>
      SchemaDefinition: MessageTypeDefinition<_weir_v1_SchemaDefinition, _weir_v1_SchemaDefinition__Output>
      SchemaModeResponse: MessageTypeDefinition<_weir_v1_SchemaModeResponse, _weir_v1_SchemaModeResponse__Output>
      SchemaReference: MessageTypeDefinition<_weir_v1_SchemaReference, _weir_v1_SchemaReference__Output>
      SchemaRejection: MessageTypeDefinition<_weir_v1_SchemaRejection, _weir_v1_SchemaRejection__Output>
      SchemaVersion: MessageTypeDefinition<_weir_v1_SchemaVersion, _weir_v1_SchemaVersion__Output>
      SchemaVersionResponse: MessageTypeDefinition<_weir_v1_SchemaVersionResponse, _weir_v1_SchemaVersionResponse__Output>
      Schemas: SubtypeConstructor<typeof grpc.Client, _weir_v1_SchemasClient> & { service: _weir_v1_SchemasDefinition }
      SetSchemaConfigRequest: MessageTypeDefinition<_weir_v1_SetSchemaConfigRequest, _weir_v1_SetSchemaConfigRequest__Output>
      SetSchemaModeRequest: MessageTypeDefinition<_weir_v1_SetSchemaModeRequest, _weir_v1_SetSchemaModeRequest__Output>
    }
  }
}

