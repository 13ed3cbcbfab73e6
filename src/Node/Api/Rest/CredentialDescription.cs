using Microsoft.OpenApi;
using WebEtcd.Node.Api.Rest.Bodies;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Adds tokens, the own password and Basic authentication to the OpenAPI document of <c>/api/v1</c>.</summary>
internal static class CredentialDescription
{
    private const string BasicScheme = "password";

    public static void AddTo(OpenApiDocument document, RestSchemas schemas)
    {
        AddPath(document, "tokens", new() { [HttpMethod.Post] = CreateToken(schemas), [HttpMethod.Get] = ListTokens(schemas) });
        AddPath(document, "tokens/{id}", new() { [HttpMethod.Delete] = RevokeToken(schemas) });
        AddPath(document, "password", new() { [HttpMethod.Put] = ChangePassword(schemas) });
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

    private static OpenApiOperation CreateToken(RestSchemas schemas) => new()
    {
        OperationId = "createToken",
        Summary = "Creates a named token for a script. Needs a signed-in user.",
        Description = "Only 'name' is needed. 'expires' is a duration or a date. Root may name another 'user'.",
        RequestBody = schemas.Request(RestJson.Of<NewTokenBody>(), """{ "name": "deploy", "folder": "config/", "readOnly": true, "expires": "90d" }"""),
        Responses = schemas.Responses<TokenBody>("The token. Its text, 'token', is never shown again.", "201"),
    };

    private static OpenApiOperation ListTokens(RestSchemas schemas) => new()
    {
        OperationId = "listTokens",
        Summary = "Lists the caller's named tokens with their last use; for root, those of all users.",
        Responses = schemas.Responses<TokenListBody>("The tokens, without their text."),
    };

    private static OpenApiOperation RevokeToken(RestSchemas schemas) => new()
    {
        OperationId = "revokeToken",
        Summary = "Revokes a named token on all members, and ends its watches.",
        Parameters = [RestParameters.IdParameter("The 'id' in the list of tokens.")],
        Responses = schemas.Responses<TokenBody>("The token that was revoked."),
    };

    private static OpenApiOperation ChangePassword(RestSchemas schemas) => new()
    {
        OperationId = "changePassword",
        Summary = "Changes the caller's own password. Sessions end, named tokens stay.",
        RequestBody = schemas.Request(RestJson.Of<NewPasswordBody>(), """{ "current": "", "new": "" }"""),
        Responses = schemas.Responses<ChangedPasswordBody>("The name of the user."),
    };
}
