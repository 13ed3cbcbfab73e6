using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Microsoft.OpenApi;
using WebEtcd.Node.Api.Rest.Bodies;

namespace WebEtcd.Node.Api.Rest.Routing;

/// <summary>Describes bodies in the OpenAPI document, from the metadata with which they are written and read.</summary>
internal sealed class RestSchemas(OpenApiDocument document)
{
    public static OpenApiSchema Text => new() { Type = JsonSchemaType.String };

    public static OpenApiSchema File => new() { Type = JsonSchemaType.String, Format = "binary" };

    public static IList<JsonNode>? EnumOf(IReadOnlyList<string> values) => values.Count == 0 ? null : [.. values.Select(static JsonNode (value) => value)];

    /// <param name="hasRequiredMembers">False for a request whose members all have a default.</param>
    public IOpenApiSchema SchemaOf(JsonTypeInfo type, bool hasRequiredMembers = true)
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
        if (document.Components?.Schemas?.ContainsKey(name) != true)
        {
            // Added before its members are described, because a type may contain itself.
            OpenApiSchema schema = new() { Type = JsonSchemaType.Object };
            document.AddComponent<IOpenApiSchema>(name, schema);
            schema.Properties = type.Properties.ToDictionary(static member => member.Name, member => SchemaOf(member, hasRequiredMembers));
            schema.Required = type.Properties
                .Where(member => hasRequiredMembers && !member.IsGetNullable).Select(static member => member.Name).ToHashSet();
        }

        return new OpenApiSchemaReference(name, document);
    }

    private IOpenApiSchema SchemaOf(JsonPropertyInfo member, bool hasRequiredMembers)
    {
        IOpenApiSchema schema = SchemaOf(member.Options.GetTypeInfo(member.PropertyType), hasRequiredMembers);
        if (member.AttributeProvider?.GetCustomAttributes(typeof(DescribedAttribute), inherit: false) is not [DescribedAttribute described])
        {
            return schema;
        }

        // OpenAPI 3.0 ignores all that stands beside a reference.
        OpenApiSchema own = schema as OpenApiSchema ?? new OpenApiSchema { AllOf = [schema] };
        own.Description = described.Text;
        own.Enum ??= EnumOf(described.Values);
        return own;
    }

    private static OpenApiSchema ScalarOf(Type type) => type switch
    {
        _ when type == typeof(string) || type == typeof(Utf8Text) => Text,
        { IsEnum: true } => new() { Type = JsonSchemaType.String, Enum = EnumOf([.. Enum.GetNames(type).Select(RestJson.WordOf)]) },
        _ when type == typeof(byte[]) => new() { Type = JsonSchemaType.String, Format = "byte" },
        _ when type == typeof(bool) => new() { Type = JsonSchemaType.Boolean },
        _ when type == typeof(int) => new() { Type = JsonSchemaType.Integer, Format = "int32" },
        _ when type == typeof(long) => new() { Type = JsonSchemaType.Integer, Format = "int64" },
        _ when type == typeof(double) => new() { Type = JsonSchemaType.Number, Format = "double" },
        _ when type == typeof(DateTime) || type == typeof(DateTimeOffset) => new() { Type = JsonSchemaType.String, Format = "date-time" },
        _ => throw new NotSupportedException($"{type.Name} has no schema."),
    };
}
