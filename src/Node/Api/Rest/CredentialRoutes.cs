using System.Text;
using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest;

/// <summary><c>/api/v1/tokens</c> and <c>/api/v1/password</c>.</summary>
internal static class CredentialRoutes
{
    public static async Task ListTokensAsync(RestCall call)
    {
        RequireNoId(call);
        IReadOnlyList<NamedToken> tokens = await ServiceOf(call).ListTokensAsync(call.Context);
        await JsonResponse.WriteAsync(call.Http, new TokenListBody(tokens.Select(static token => new TokenBody(token))));
    }

    public static async Task CreateTokenAsync(RestCall call)
    {
        RequireNoId(call);
        JsonFields body = await JsonFields.ReadAsync<NewTokenBody>(call);
        DateTimeOffset now = call.Http.RequestServices.GetRequiredService<TimeProvider>().GetUtcNow();
        NewToken request = new(body.RequireText("name"))
        {
            User = body.GetText("user"),
            Folder = FolderOf(body),
            IsReadOnly = body.GetFlag("readOnly"),
            ExpiresAt = body.GetText("expires") is { } expires ? ExpiryOf(expires, now) : null,
        };
        CreatedToken created = await ServiceOf(call).CreateTokenAsync(request, call.Context);
        await JsonResponse.WriteAsync(call.Http, new TokenBody(created.Token, created.Secret), StatusCodes.Status201Created);
    }

    public static async Task RevokeTokenAsync(RestCall call)
    {
        call.Query.AllowParameters();
        if (call.Key.Length == 0)
        {
            throw new ProblemException(400, "bad_request", $"Name the token by its id: {UndecodedPath.Root}/tokens/ID. GET lists the ids.");
        }

        NamedToken revoked = await ServiceOf(call).RevokeTokenAsync(new TokenRevocation(Encoding.UTF8.GetString(call.Key)), call.Context);
        await JsonResponse.WriteAsync(call.Http, new TokenBody(revoked));
    }

    public static async Task ChangePasswordAsync(RestCall call)
    {
        call.Query.AllowParameters();
        JsonFields body = await JsonFields.ReadAsync<NewPasswordBody>(call);
        PasswordChange change = new(body.RequireText("current"), body.RequireText("new"));
        string user = await ServiceOf(call).ChangeOwnPasswordAsync(change, call.Context);
        await JsonResponse.WriteAsync(call.Http, new ChangedPasswordBody(user));
    }

    private static ICredentialService ServiceOf(RestCall call) => call.Http.RequestServices.GetRequiredService<ICredentialService>();

    private static void RequireNoId(RestCall call)
    {
        call.Query.AllowParameters();
        if (call.Key.Length > 0)
        {
            throw new ProblemException(404, "no_such_path", $"Only DELETE takes the id of a token. GET and POST go to {UndecodedPath.Root}/tokens.");
        }
    }

    private static byte[] FolderOf(JsonFields body)
    {
        byte[]? folder = (body.GetText("folder"), body.GetText("folder64")) switch
        {
            (null, null) => null,
            ({ } text, null) => Encoding.UTF8.GetBytes(text),
            (null, { } base64) when System.Buffers.Text.Base64.IsValid(base64) => Convert.FromBase64String(base64),
            _ => throw JsonFields.Invalid("'folder64' must be base64, and cannot be given together with 'folder'"),
        };

        // An unset variable of a script must not give a token for all keys.
        return folder is [] ? throw JsonFields.Invalid("'folder' is empty; leave it out for a token without a folder") : folder ?? [];
    }

    private static DateTimeOffset ExpiryOf(string text, DateTimeOffset now)
    {
        if (!TimeText.TryParse(text, now, out DateTimeOffset time))
        {
            throw JsonFields.Invalid("'expires' is a duration (12h, 90d) or a date (2030-01-31, 2030-01-31T14:00:00Z); leave it out for no expiry");
        }

        // TimeText reads a duration as a time in the past.
        return TimeText.IsAge(text) && !text.Contains("ago", StringComparison.OrdinalIgnoreCase) ? now + (now - time) : time;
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
            using var document = JsonDocument.Parse(ConfigText.Decode(body.ToByteArray()));
            foreach (JsonProperty field in document.RootElement.EnumerateObject())
            {
                // A misspelled limit must not give a token without that limit.
                if (!known.Contains(field.Name, StringComparer.OrdinalIgnoreCase) || !fields._fields.TryAdd(field.Name, field.Value.Clone()))
                {
                    throw Invalid($"'{field.Name}' is unknown or repeated; known are {string.Join(", ", known)}");
                }
            }
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or FormatException or DecoderFallbackException)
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

    public bool GetFlag(string name) => _fields.GetValueOrDefault(name).ValueKind switch
    {
        JsonValueKind.True => true,
        JsonValueKind.False or JsonValueKind.Undefined => false,
        _ => throw Invalid($"'{name}' must be true or false, without quotes"),
    };
}
