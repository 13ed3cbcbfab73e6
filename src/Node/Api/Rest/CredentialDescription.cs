using System.Text.Json.Nodes;
using Microsoft.OpenApi;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Adds tokens, the own password and Basic authentication to the OpenAPI document of <c>/api/v1</c>.</summary>
internal static class CredentialDescription
{
    private const string Json = "application/json";
    private const string BasicScheme = "password";

    public static void AddTo(OpenApiDocument document)
    {
        AddPath(document, "tokens", new() { [HttpMethod.Post] = CreateToken(), [HttpMethod.Get] = ListTokens() });
        AddPath(document, "tokens/{id}", new() { [HttpMethod.Delete] = RevokeToken() });
        AddPath(document, "password", new() { [HttpMethod.Put] = ChangePassword() });
        document.AddComponent<IOpenApiSecurityScheme>(BasicScheme, new OpenApiSecurityScheme
        {
            Type = SecuritySchemeType.Http,
            Scheme = "basic",
            Description = "While authentication is on: the user's name, and the password or a named token.",
        });
        document.Security ??= [];
        document.Security.Add(new OpenApiSecurityRequirement { [new OpenApiSecuritySchemeReference(BasicScheme, document)] = [] });
    }

    private static void AddPath(OpenApiDocument document, string path, Dictionary<HttpMethod, OpenApiOperation> operations) =>
        document.Paths.Add($"/api/v1/{path}", new OpenApiPathItem { Operations = operations });

    private static OpenApiOperation CreateToken() => new()
    {
        Summary = "Creates a named token for a script. Needs a signed-in user.",
        Description = "Only 'name' is needed. 'expires' is a duration or a date. Root may name another 'user'.",
        RequestBody = BodyOf("""{ "name": "deploy", "folder": "config/", "readOnly": true, "expires": "90d" }"""),
        Responses = RestDocumentFilter.CreateResponses("The token. Its text, 'token', is never shown again.", Json, "201"),
    };

    private static OpenApiOperation ListTokens() => new()
    {
        Summary = "Lists the caller's named tokens with their last use; for root, those of all users.",
        Responses = RestDocumentFilter.CreateResponses("The tokens, without their text.", Json),
    };

    private static OpenApiOperation RevokeToken() => new()
    {
        Summary = "Revokes a named token on all members, and ends its watches.",
        Parameters =
        [
            new OpenApiParameter
            {
                Name = "id",
                In = ParameterLocation.Path,
                Required = true,
                Description = "The 'id' in the list of tokens.",
                Schema = new OpenApiSchema { Type = JsonSchemaType.String },
            },
        ],
        Responses = RestDocumentFilter.CreateResponses("The token that was revoked.", Json),
    };

    private static OpenApiOperation ChangePassword() => new()
    {
        Summary = "Changes the caller's own password. Sessions end, named tokens stay.",
        RequestBody = BodyOf("""{ "current": "", "new": "" }"""),
        Responses = RestDocumentFilter.CreateResponses("The name of the user.", Json),
    };

    private static OpenApiRequestBody BodyOf(string example) => new()
    {
        Required = true,
        Content = new Dictionary<string, IOpenApiMediaType>
        {
            [Json] = new OpenApiMediaType { Schema = new OpenApiSchema { Type = JsonSchemaType.Object }, Example = JsonNode.Parse(example) },
        },
    };
}
