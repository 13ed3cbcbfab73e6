using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>A connection to the REST API of a member.</summary>
internal class MemberRemote : IDisposable
{
    protected const string RestRoot = "/api/v1";

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    /// <exception cref="IOException">A file of <paramref name="tls"/> cannot be read.</exception>
    /// <exception cref="CryptographicException">A file of <paramref name="tls"/> holds no certificate or key.</exception>
    public MemberRemote(Uri endpoint, ClientTls tls, string userAgent)
    {
        SocketsHttpHandler handler = HttpHandlers.Create(tls.Read());
        handler.ConnectTimeout = ConnectTimeout;
        Http = new HttpClient(tls.AddHints(handler)) { BaseAddress = handler.ConnectTo(endpoint), Timeout = Timeout.InfiniteTimeSpan };
        Http.DefaultRequestHeaders.UserAgent.ParseAdd(userAgent);
    }

    /// <summary>Whether the requests carry the token of a login, which can expire.</summary>
    public bool HasLoginToken { get; private set; }

    protected HttpClient Http { get; }

    /// <summary>Returns a login with its password. Asks the user for a missing password.</summary>
    public static string? WithPassword(string? login) => login is null || login.Contains(':', StringComparison.Ordinal) ? login : $"{login}:{AskForPassword(login)}";

    /// <param name="login">See <see cref="ClientOptions{T}.Login"/>.</param>
    /// <exception cref="HttpRequestException">The member rejects the name or the password.</exception>
    public async Task SignInAsync(string? login, CancellationToken cancellation)
    {
        if (login is null)
        {
            return;
        }

        int colon = login.IndexOf(':', StringComparison.Ordinal);
        string name = colon < 0 ? login : login[..colon];
        string password = colon < 0 ? AskForPassword(name) : login[(colon + 1)..];
        JsonObject request = new() { ["name"] = name, ["password"] = password };
        using ByteArrayContent content = new(JsonText.Of(request)) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
        using HttpResponseMessage response = await Http.PostAsync("/v3/auth/authenticate", content, cancellation);
        if (response.StatusCode == System.Net.HttpStatusCode.NotFound)
        {
            // The member runs with --enable-grpc-gateway=false.
            SendPassword($"{name}:{password}");
            return;
        }

        JsonElement answer = await ReadJsonAsync(response, cancellation);
        SendToken(answer.GetProperty("token").ToString());
        HasLoginToken = true;
    }

    public void Dispose()
    {
        Dispose(disposing: true);
        GC.SuppressFinalize(this);
    }

    protected virtual void Dispose(bool disposing) => Http.Dispose();

    /// <summary>Sends a token with all later requests.</summary>
    protected void SendToken(string token) => Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);

    /// <summary>Sends name and password with all later requests, instead of a token.</summary>
    protected void SendPassword(string login) =>
        Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));

    protected static async Task<JsonElement> ReadJsonAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        byte[] body = await response.Content.ReadAsByteArrayAsync(cancellation);
        if (response.IsSuccessStatusCode)
        {
            return JsonElement.Parse(body);
        }

        if (response.StatusCode == System.Net.HttpStatusCode.Unauthorized && response.RequestMessage?.Headers.Authorization is null)
        {
            // Every command has this name of the flag. In changes, --user is a filter.
            throw new HttpRequestException("authentication is on: add --login NAME", null, response.StatusCode);
        }

        throw body is [(byte)'{', ..]
            ? new RefusalException(JsonElement.Parse(body), response.StatusCode)
            : new HttpRequestException(
                $"the member answers {(int)response.StatusCode}; is it a WebEtcd of this release?", null, response.StatusCode);
    }

    public static string DetailOf(JsonElement problem) =>
        problem.TryGetProperty("detail", out JsonElement detail) || problem.TryGetProperty("message", out detail) ? detail.ToString() : problem.ToString();

    /// <summary>Reads a password without showing it; from a pipe, the first line.</summary>
    public static string AskForPassword(string name)
    {
        if (Console.IsInputRedirected)
        {
            return Console.ReadLine() ?? "";
        }

        Console.Error.Write($"Password of {name}: ");
        var password = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            password.Length -= key.Key == ConsoleKey.Backspace && password.Length > 0 ? 1 : 0;
            password.Append(char.IsControl(key.KeyChar) ? "" : key.KeyChar.ToString());
        }

        Console.Error.WriteLine();
        return password.ToString();
    }
}

/// <summary>An error that a member has explained in JSON.</summary>
internal sealed class RefusalException(JsonElement problem, System.Net.HttpStatusCode status)
    : HttpRequestException(MemberRemote.DetailOf(problem), null, status)
{
    public JsonElement Problem => problem;

    public string Code => problem.TextOf("code");
}

/// <summary>TLS files of the commands that connect to members.</summary>
/// <param name="AuthorityFile">PEM file with the certificates of the authorities to trust; null to trust the system's authorities.</param>
/// <param name="CertificateFile">PEM file of the client certificate, followed by its intermediate certificates; null to send no certificate.</param>
internal sealed record ClientTls(string? AuthorityFile = null, string? CertificateFile = null, string? KeyFile = null)
{
    /// <summary>Whether any certificate of the server is accepted.</summary>
    public bool SkipsVerification { get; init; }

    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="CryptographicException">A file holds no certificate or key.</exception>
    public SslClientAuthenticationOptions Read()
    {
        SslClientAuthenticationOptions tls = ServerTrust.CreateOptions(
            AuthorityFile is null ? null : Parse(AuthorityFile, () => PemFiles.ParseCertificates(File.ReadAllText(AuthorityFile))));
        if (CertificateFile is { } file)
        {
            string keyFile = KeyFile ?? file;
            tls.ClientCertificateContext = Parse($"{file} and {keyFile}", () => PemFiles.ParseWithKey(File.ReadAllText(file), File.ReadAllText(keyFile)));
        }

        if (SkipsVerification)
        {
            tls.RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null;
        }

        return tls;
    }

    private static T Parse<T>(string files, Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (CryptographicException error)
        {
            throw new CryptographicException($"cannot use {files}: {error.Message}", error);
        }
    }
}

internal static class ErrorText
{
    /// <summary>Joins the messages of an exception and its inner exceptions. For a failed connection or handshake, only an inner exception has the reason.</summary>
    public static string Of(Exception error)
    {
        string text = error.Message;
        for (Exception? inner = error.InnerException; inner is not null; inner = inner.InnerException)
        {
            if (!text.Contains(inner.Message, StringComparison.Ordinal))
            {
                text = $"{text.Replace(", see inner exception", "", StringComparison.Ordinal).TrimEnd('.')}: {inner.Message}";
            }
        }

        return text;
    }
}
