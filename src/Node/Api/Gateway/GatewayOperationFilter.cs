using System.Text.Json.Nodes;
using Google.Protobuf.Reflection;
using Microsoft.OpenApi;
using Swashbuckle.AspNetCore.SwaggerGen;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>Describes each operation of the OpenAPI document, from its route and the descriptors of its messages.</summary>
internal sealed class GatewayOperationFilter(GatewayExamples examples) : IOperationFilter
{
    private const string Json = "application/json";

    public void Apply(OpenApiOperation operation, OperationFilterContext context)
    {
        GatewayRoute? route = context.ApiDescription.ActionDescriptor.EndpointMetadata.OfType<GatewayRoute>().FirstOrDefault();
        if (route is null)
        {
            return;
        }

        ProtobufSchemas schemas = new(context.Document);
        operation.Summary = route.Summary;
        operation.Description = route.HasRequestStream ? "The body may have several messages." : null;
        operation.RequestBody = new OpenApiRequestBody { Required = false, Content = CreateContent(schemas.Of(route.Request), examples.Of(route.Path)) };
        IOpenApiSchema responseSchema = route.HasResponseStream ? CreateStreamSchema(schemas, route.Response) : schemas.Of(route.Response);
        operation.Responses = new OpenApiResponses
        {
            ["200"] = new OpenApiResponse { Description = route.HasResponseStream ? "A stream of JSON lines." : "The response.", Content = CreateContent(responseSchema) },
            ["default"] = new OpenApiResponse { Description = "An error: the gRPC code and etcd's message.", Content = CreateContent(schemas.Error()) },
        };
    }

    private static Dictionary<string, IOpenApiMediaType> CreateContent(IOpenApiSchema schema, JsonNode? example = null) =>
        new() { [Json] = new OpenApiMediaType { Schema = schema, Example = example } };

    private static OpenApiSchema CreateStreamSchema(ProtobufSchemas schemas, MessageDescriptor response) => new()
    {
        Type = JsonSchemaType.Object,
        Properties = new Dictionary<string, IOpenApiSchema> { ["result"] = schemas.Of(response) },
    };
}

/// <summary>Adds JSON schemas of protobuf messages to the components of a document, under their full names.</summary>
internal sealed class ProtobufSchemas(OpenApiDocument document)
{
    private const string ErrorId = "Error";

    public IOpenApiSchema Of(MessageDescriptor message)
    {
        Define(message.FullName, () => Message(message));
        return new OpenApiSchemaReference(message.FullName, document);
    }

    public IOpenApiSchema Error()
    {
        Define(ErrorId, () => new OpenApiSchema
        {
            Type = JsonSchemaType.Object,
            Properties = new Dictionary<string, IOpenApiSchema>
            {
                ["error"] = new OpenApiSchema { Type = JsonSchemaType.String },
                ["code"] = new OpenApiSchema { Type = JsonSchemaType.Integer, Format = "int32" },
                ["message"] = new OpenApiSchema { Type = JsonSchemaType.String },
            },
        });
        return new OpenApiSchemaReference(ErrorId, document);
    }

    private void Define(string id, Func<OpenApiSchema> createSchema)
    {
        document.Components ??= new OpenApiComponents();
        document.Components.Schemas ??= new Dictionary<string, IOpenApiSchema>();
        if (document.Components.Schemas.ContainsKey(id))
        {
            return;
        }

        // Reserve the name first: a transaction may contain transactions, which would otherwise be defined without end.
        document.Components.Schemas[id] = new OpenApiSchema();
        document.Components.Schemas[id] = createSchema();
    }

    private OpenApiSchema Message(MessageDescriptor message) => new()
    {
        Type = JsonSchemaType.Object,
        Properties = message.Fields.InFieldNumberOrder().ToDictionary(field => field.Name, Field),
    };

    private IOpenApiSchema Field(FieldDescriptor field) => field.IsRepeated
        ? new OpenApiSchema { Type = JsonSchemaType.Array, Items = Value(field) }
        : Value(field);

    private IOpenApiSchema Value(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Message => Of(field.MessageType),
        FieldType.Enum => Enum(field.EnumType),
        FieldType.Bool => new OpenApiSchema { Type = JsonSchemaType.Boolean },
        FieldType.Bytes => new OpenApiSchema { Type = JsonSchemaType.String, Format = "byte" },
        FieldType.Int64 => new OpenApiSchema { Type = JsonSchemaType.String, Format = "int64" },
        FieldType.UInt64 => new OpenApiSchema { Type = JsonSchemaType.String, Format = "uint64" },
        FieldType.Int32 or FieldType.UInt32 => new OpenApiSchema { Type = JsonSchemaType.Integer, Format = "int64" },
        _ => new OpenApiSchema { Type = JsonSchemaType.String },
    };

    private OpenApiSchemaReference Enum(EnumDescriptor type)
    {
        Define(type.FullName, () => new OpenApiSchema
        {
            Type = JsonSchemaType.String,
            Enum = type.Values.Select(value => (JsonNode)JsonValue.Create(value.Name)).ToList(),
        });
        return new OpenApiSchemaReference(type.FullName, document);
    }
}
