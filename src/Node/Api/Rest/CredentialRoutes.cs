using System.Text;
using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Named tokens, and the caller's own password.</summary>
internal sealed class CredentialRoutes(ICredentialService credentials, TimeProvider time) : IRestRoutes
{
    private const string TokenExample = """{ "name": "deploy", "folder": "config/", "readOnly": true, "expires": "90d" }""";

    public static void Map(RouteGroupBuilder api)
    {
        api.WithMetadata(RouteTrait.RefusesKeyParameter);

        api.MapPost("/tokens", (CredentialRoutes routes, RestCall call) => routes.CreateTokenAsync(call))
            .WithName("createToken")
            .WithSummary("Creates a named token for a script. Needs a signed-in user.")
            .WithDescription("Only 'name' is needed. 'expires' is a duration or a date. Root may name another 'user'.")
            .WithBody(RestContent.Of<NewTokenBody>(example: TokenExample))
            .WithResponse<TokenBody>("The token. Its text, 'token', is never shown again.", StatusCodes.Status201Created);

        api.MapGet("/tokens", (CredentialRoutes routes, RestCall call) => routes.ListTokensAsync(call))
            .WithName("listTokens")
            .WithSummary("Lists the named tokens with their last use.")
            .WithDescription("These are the caller's own tokens; for root, those of all users.")
            .WithResponse<TokenListBody>("The tokens, without their text.");

        api.MapDelete("/tokens/{id}", (CredentialRoutes routes, RestCall call) => routes.RevokeTokenAsync(call))
            .WithName("revokeToken")
            .WithSummary("Revokes a named token on all members, and ends its watches.")
            .WithParameters(PathId("The 'id' in the list of tokens."))
            .WithResponse<TokenBody>("The token that was revoked.");

        api.MapPut("/password", (CredentialRoutes routes, RestCall call) => routes.ChangePasswordAsync(call))
            .WithName("changePassword")
            .WithSummary("Changes the caller's own password. Sessions end, named tokens stay.")
            .WithBody(RestContent.Of<NewPasswordBody>(example: """{ "current": "", "new": "" }"""))
            .WithResponse<ChangedPasswordBody>("The name of the user.");

        api.MapDelete("/tokens", RefuseMissingIdAsync).ExcludeFromDescription();
        api.MapMethods("/tokens/{id}", ["GET", "POST"], RefuseIdAsync).ExcludeFromDescription();
    }

    private async Task ListTokensAsync(RestCall call)
    {
        IReadOnlyList<NamedToken> tokens = await credentials.ListTokensAsync(call.Context);
        await JsonResponse.WriteAsync(call.Http, new TokenListBody(tokens.Select(static token => new TokenBody(token))));
    }

    private async Task CreateTokenAsync(RestCall call)
    {
        JsonFields body = await JsonFields.ReadAsync<NewTokenBody>(call);
        DateTimeOffset now = time.GetUtcNow();
        NewToken request = new(body.RequireText("name"))
        {
            User = body.GetText("user"),
            Folder = FolderOf(body),
            IsReadOnly = body.GetFlag("readOnly"),
            ExpiresAt = body.GetText("expires") is { } expires ? ExpiryOf(expires, now) : null,
        };
        CreatedToken created = await credentials.CreateTokenAsync(request, call.Context);
        await JsonResponse.WriteAsync(call.Http, new TokenBody(created.Token, created.Secret), StatusCodes.Status201Created);
    }

    private async Task RevokeTokenAsync(RestCall call)
    {
        NamedToken revoked = await credentials.RevokeTokenAsync(new TokenRevocation(Encoding.UTF8.GetString(call.Key)), call.Context);
        await JsonResponse.WriteAsync(call.Http, new TokenBody(revoked));
    }

    private async Task ChangePasswordAsync(RestCall call)
    {
        JsonFields body = await JsonFields.ReadAsync<NewPasswordBody>(call);
        PasswordChange change = new(body.RequireText("current"), body.RequireText("new"));
        string user = await credentials.ChangeOwnPasswordAsync(change, call.Context);
        await JsonResponse.WriteAsync(call.Http, new ChangedPasswordBody(user));
    }

    private static Task RefuseMissingIdAsync() =>
        throw new ProblemException(400, "bad_request", $"Name the token by its id: {UndecodedPath.Root}/tokens/ID. GET lists the ids.");

    private static Task RefuseIdAsync() => throw new ProblemException(
        404, "no_such_path", $"Only DELETE takes the id of a token. GET and POST go to {UndecodedPath.Root}/tokens.");

    private static byte[] FolderOf(JsonFields body)
    {
        byte[]? folder = (body.GetText("folder"), body.GetText("folder64")) switch
        {
            (null, null) => null,
            ({ } text, null) => Encoding.UTF8.GetBytes(text),
            (null, { } base64) when Base64Text.Decode(base64) is { } bytes => bytes,
            _ => throw JsonFields.Invalid("'folder64' must be base64, and cannot be given together with 'folder'"),
        };

        // An unset variable of a script must not give a token for all keys.
        return folder is [] ? throw JsonFields.Invalid("'folder' is empty; leave it out for a token without a folder") : folder ?? [];
    }

    private static DateTimeOffset ExpiryOf(string text, DateTimeOffset now)
    {
        if (!TimeText.TryParse(text, now, out DateTimeOffset given, isFuture: true))
        {
            throw JsonFields.Invalid("'expires' is a duration (12h, 90d) or a date (2030-01-31, 2030-01-31T14:00:00Z); leave it out for no expiry");
        }

        // TimeText reads a duration as a time in the past.
        return TimeText.IsAge(text) && !text.Contains("ago", StringComparison.OrdinalIgnoreCase) ? now + (now - given) : given;
    }
}

/// <summary>A small JSON object in the body of a call. Errors never quote a value, which may be a password.</summary>
internal sealed class JsonFields
{
    private const int MaxBytes = 16 * 1024;

    private readonly Dictionary<string, JsonElement> _fields = new(StringComparer.OrdinalIgnoreCase);

    /// <exception cref="ProblemException">The body is no object, or has a member that is unknown or repeated.</exception>
    public static async Task<JsonFields> ReadAsync<TBody>(RestCall call)
    {
        string[] known = [.. RestJson.Of<TBody>().Properties.Select(static member => member.Name)];
        ByteString body = await ValueBody.ReadAsync(call, MaxBytes);
        JsonFields fields = new();
        try
        {
            using var document = JsonDocument.Parse(JsonBody.ToUtf8(body.Memory, "bad_request"));
            foreach (JsonProperty field in document.RootElement.EnumerateObject())
            {
                // A misspelled limit must not give a token without that limit.
                if (!known.Contains(field.Name, StringComparer.OrdinalIgnoreCase) || !fields._fields.TryAdd(field.Name, field.Value.Clone()))
                {
                    throw Invalid($"'{field.Name}' is unknown or repeated; known are {string.Join(", ", known)}");
                }
            }
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or FormatException)
        {
            throw Invalid($"The body must be a JSON object with {string.Join(", ", known)}");
        }

        return fields;
    }

    public static ProblemException Invalid(string reason) => new(400, "bad_request", reason + ".");

    public string RequireText(string name) => GetText(name) ?? throw Invalid($"'{name}' is missing");

    public string? GetText(string name)
    {
        try
        {
            return _fields.TryGetValue(name, out JsonElement value) ? value.GetString() ?? throw Invalid($"'{name}' is null; leave it out") : null;
        }
        catch (InvalidOperationException)
        {
            throw Invalid($"'{name}' must be a text in quotes");
        }
    }

    public bool GetFlag(string name, bool ifAbsent = false) => _fields.GetValueOrDefault(name).ValueKind switch
    {
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        JsonValueKind.Undefined => ifAbsent,
        _ => throw Invalid($"'{name}' must be true or false, without quotes"),
    };
}
