using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Microsoft.OpenApi;
using WebEtcd.Node.Api.Rest.Bodies;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Describes bodies in the OpenAPI document, from the metadata with which they are written and read.</summary>
internal sealed class RestSchemas(OpenApiDocument document)
{
    public const string Json = "application/json";

    private readonly HashSet<Type> _described = [];

    public static OpenApiSchema Text => new() { Type = JsonSchemaType.String };

    public static OpenApiSchema File => new() { Type = JsonSchemaType.String, Format = "binary" };

    public static Dictionary<string, IOpenApiMediaType> Content(string contentType, IOpenApiSchema schema, JsonNode? example = null) =>
        new() { [contentType] = new OpenApiMediaType { Schema = schema, Example = example } };

    public OpenApiRequestBody Request(JsonTypeInfo type, string example, bool hasRequiredMembers = true) =>
        new() { Required = true, Content = Content(Json, SchemaOf(type, hasRequiredMembers), JsonNode.Parse(example)) };

    /// <param name="contentType">For a stream, <typeparamref name="T"/> is the type of its items.</param>
    public OpenApiResponses Responses<T>(string success, string status = "200", string contentType = Json) =>
        Responses(success, Content(contentType, SchemaOf(RestJson.Of<T>())), status);

    public OpenApiResponses Responses(string success, Dictionary<string, IOpenApiMediaType>? content, string status = "200") => new()
    {
        [status] = new OpenApiResponse { Description = success, Content = content },
        ["default"] = new OpenApiResponse
        {
            Description = "The error: 'code' for programs, 'detail' with cause and next step.",
            Content = Content("application/problem+json", SchemaOf(RestJson.Of<ProblemBody>())),
        },
    };

    public IOpenApiSchema SchemaOf<T>() => SchemaOf(RestJson.Of<T>());

    /// <param name="hasRequiredMembers">False for a request whose members all have a default.</param>
    private IOpenApiSchema SchemaOf(JsonTypeInfo type, bool hasRequiredMembers = true)
    {
        if (Nullable.GetUnderlyingType(type.Type) is { } underlying)
        {
            return SchemaOf(type.Options.GetTypeInfo(underlying), hasRequiredMembers);
        }

        if (type.Kind == JsonTypeInfoKind.Enumerable)
        {
            return new OpenApiSchema { Type = JsonSchemaType.Array, Items = SchemaOf(type.Options.GetTypeInfo(type.ElementType!), hasRequiredMembers) };
        }

        Type plain = type.Type;
        if (type.Kind != JsonTypeInfoKind.Object)
        {
            return ScalarOf(plain);
        }

        string name = plain.Name.EndsWith("Body", StringComparison.Ordinal) ? plain.Name[..^"Body".Length] : plain.Name;
        if (_described.Add(plain))
        {
            document.AddComponent<IOpenApiSchema>(name, new OpenApiSchema
            {
                Type = JsonSchemaType.Object,
                Properties = type.Properties.ToDictionary(
                    static member => member.Name, member => SchemaOf(type.Options.GetTypeInfo(member.PropertyType), hasRequiredMembers)),
                Required = type.Properties.Where(member => hasRequiredMembers && !member.IsGetNullable).Select(static member => member.Name).ToHashSet(),
            });
        }

        return new OpenApiSchemaReference(name, document);
    }

    private static OpenApiSchema ScalarOf(Type type) => type switch
    {
        _ when type == typeof(string) || type == typeof(Utf8Text) => Text,
        _ when type == typeof(byte[]) => new() { Type = JsonSchemaType.String, Format = "byte" },
        _ when type == typeof(bool) => new() { Type = JsonSchemaType.Boolean },
        _ when type == typeof(int) => new() { Type = JsonSchemaType.Integer, Format = "int32" },
        _ when type == typeof(long) => new() { Type = JsonSchemaType.Integer, Format = "int64" },
        _ when type == typeof(double) => new() { Type = JsonSchemaType.Number, Format = "double" },
        _ when type == typeof(DateTime) || type == typeof(DateTimeOffset) => new() { Type = JsonSchemaType.String, Format = "date-time" },
        _ => throw new NotSupportedException($"{type.Name} has no schema."),
    };
}
