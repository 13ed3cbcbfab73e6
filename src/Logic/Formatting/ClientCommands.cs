using System.Globalization;
using System.Text;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>
/// Writes the commands that pages show. With authentication on they name the user, and ask for the password when
/// they run, so that it is neither on the page nor in the history of the shell.
/// </summary>
/// <param name="baseUrl">The address of the node as the browser sees it, with the path that a proxy puts in front.</param>
/// <param name="user">Null while authentication is off.</param>
public sealed class ClientCommands(Uri baseUrl, string? user)
{
    /// <summary>The node that shows this command usually has the port 2379, which is also the default of the playground.</summary>
    public const string Playground = "webetcd playground --first-port 2479";

    /// <summary>Proxies limit the length of a path sooner than that of a query.</summary>
    private const int MaxPathKeyLength = 2000;

    private static readonly string[] CallingCommands = ["etcdctl ", "webetcd doctor", "webetcd take-over", "webetcd notify-test"];

    /// <summary>A named token that the commands contain in place of a password; null to ask for the password.</summary>
    public string? Token { get; init; }

    /// <summary>The flags with which etcdctl reaches the cluster that a console shows, not quoted; null to reach this node.</summary>
    public IReadOnlyList<string>? SourceFlags { get; init; }

    public ClientPortTls Tls { get; init; } = new();

    /// <summary>The flags with which etcdctl reaches the cluster as the user, not quoted.</summary>
    public IReadOnlyList<string> Flags => user is null ? TargetFlags : [.. TargetFlags, $"--user={user}"];

    /// <summary>The address of the node, without a slash at the end.</summary>
    public string Address => Endpoint + baseUrl.AbsolutePath.TrimEnd('/');

    /// <summary>Whether curl needs a token. It would send the part after a colon as the password, and asks for none after a leading semicolon.</summary>
    public bool NeedsToken => Token is null && user is not null && (user.Contains(':', StringComparison.Ordinal) || user.StartsWith(';'));

    // gRPC has no path in front of its methods.
    private string Endpoint => UrlText.Of(baseUrl);

    private IReadOnlyList<string> TargetFlags => SourceFlags ?? [$"--endpoints={Endpoint}"];

    /// <summary>What a command may lack: the node knows neither the user's files, nor what a proxy passes on. Null for nothing.</summary>
    public string? NoteFor(CommandTarget target)
    {
        if (target == CommandTarget.Page || SourceFlags is not null)
        {
            return null;
        }

        List<string> sentences = [];
        if (target == CommandTarget.RestApi && NeedsToken)
        {
            sentences.Add("curl cannot sign in with your user name, so create a token and put it into the TOKEN variable.");
        }

        if (baseUrl.Scheme == Uri.UriSchemeHttps)
        {
            string skip = target == CommandTarget.RestApi ? "--insecure" : "--insecure-skip-tls-verify";
            sentences.Add(Tls switch
            {
                { IsSelfSigned: true } => $"Add {skip}, because the certificate of this node is self-signed.",
                { IsFromSecret: true } => "Add --cacert with the path of the cluster's ca.pem.",
                _ => "Add --cacert with the path of the CA certificate, unless your system trusts it.",
            });
            if (Tls.RequiresCertificate)
            {
                sentences.Add("Add --cert and --key with your client certificate.");
            }
        }

        if (target == CommandTarget.EtcdApi && Address != Endpoint)
        {
            sentences.Add("If your proxy does not forward gRPC, give a member's client URL in --endpoints.");
        }

        return sentences.Count == 0 ? null : string.Join(' ', sentences);
    }

    /// <summary>What the commands in the advice of a finding lack, which is written for any reader. Null for nothing.</summary>
    public string? NoteForAdvice(string advice)
    {
        List<string?> sentences = [];
        bool isDefault = user is null && SourceFlags is null && Endpoint is "http://localhost:2379" or "http://127.0.0.1:2379";
        if (!isDefault && CallingCommands.Any(command => advice.Contains(command, StringComparison.Ordinal)))
        {
            string flags = CommandText.Of(user is null || SourceFlags is not null ? Flags : [.. TargetFlags, "--user=root"]);
            sentences.Add($"To reach this cluster, add any of “{flags}” that the command lacks.");
            sentences.Add(NoteFor(CommandTarget.EtcdApi));
        }

        if (advice.Contains("webetcd tls ", StringComparison.Ordinal))
        {
            sentences.Add("The last argument of webetcd tls, DIR, is the directory that contains secret.pem.");
            sentences.Add(advice.Contains("tls client", StringComparison.Ordinal) ? "Before it, tls client takes the name of the user." : null);
        }

        return sentences.Count == 0 ? null : string.Join(' ', sentences.OfType<string>());
    }

    /// <param name="path">The part of the address after <c>/api/v1/</c>, encoded.</param>
    /// <param name="options">Quoted for the shell.</param>
    public string Curl(string path, string options = "")
    {
        string credentials = Token is not null ? $"-H 'Authorization: Bearer {Token}' "
            : NeedsToken ? "-H \"Authorization: Bearer $TOKEN\" "
            : user is not null ? $"-u {ShellText.Quote(user)} "
            : "";
        return $"curl {credentials}{(options.Length > 0 ? options + " " : "")}{ShellText.Quote($"{Address}/api/v1/{path}")}";
    }

    /// <param name="arguments">Quoted for the shell.</param>
    public string Etcdctl(string arguments)
    {
        string credentials = user is null ? "" : $"--user={ShellText.Quote(user)} {(Token is null ? "" : $"--password={Token} ")}";
        string target = SourceFlags is null ? $"--endpoints={ShellText.Quote(Endpoint)}" : string.Join(' ', SourceFlags.Select(ShellText.Quote));
        return $"etcdctl {target} {credentials}{arguments}";
    }

    /// <param name="arguments">Quoted for the shell.</param>
    public string TakeOver(string arguments)
    {
        string credentials = user is null ? "" : $"--user={ShellText.Quote(user)} ";
        return $"webetcd take-over --endpoints={ShellText.Quote(Endpoint)} {credentials}{arguments}";
    }

    /// <summary>A command that reads lines, none of which may be EOF.</summary>
    public string EtcdctlWithInput(string arguments, string input)
    {
        string command = $"{Etcdctl(arguments)} <<'EOF'\n{input}\nEOF";

        // etcdctl would take the first line of the input for the password.
        return user is null || Token is not null
            ? command
            : $"(printf 'Password: '; IFS= read -rs password; echo; ETCDCTL_PASSWORD=$password {command}\n)";
    }

    /// <summary>Returns the path and the query for a key. A key that curl or a proxy would change in a path goes into the query.</summary>
    /// <param name="resource">Such as <c>keys</c> or <c>watch</c>.</param>
    /// <param name="parameters">Encoded; null ones are left out.</param>
    public static string PathOf(string resource, ReadOnlySpan<byte> key, params string?[] parameters)
    {
        string encoded = Encode(key);

        // Many proxies merge slashes, and the command would reach another key.
        bool fitsPath = !key.Contains((byte)0)
            && encoded.Length <= MaxPathKeyLength
            && !$"/{encoded}".Contains("//", StringComparison.Ordinal)
            && !encoded.Split('/').Any(part => part is "." or "..");
        string path = fitsPath && encoded.Length > 0 ? $"{resource}/{encoded}" : resource;
        string query = string.Join('&', parameters.Prepend(fitsPath ? null : "key=" + encoded).OfType<string>());
        return query.Length > 0 ? $"{path}?{query}" : path;
    }

    /// <summary>Returns a parameter for <see cref="PathOf"/>; null for an empty value.</summary>
    public static string? Parameter(string name, ReadOnlySpan<byte> value) => value.IsEmpty ? null : $"{name}={Encode(value, alsoPlain: ":")}";

    /// <inheritdoc cref="Parameter(string, ReadOnlySpan{byte})"/>
    public static string? Parameter(string name, string? value) => Parameter(name, Encoding.UTF8.GetBytes(value ?? ""));

    /// <summary>Returns a parameter for <see cref="PathOf"/>; null for 0.</summary>
    public static string? Parameter(string name, long value) => value == 0 ? null : Parameter(name, value.ToString(CultureInfo.InvariantCulture));

    private static string Encode(ReadOnlySpan<byte> key, string alsoPlain = "")
    {
        StringBuilder text = new();
        foreach (byte value in key)
        {
            bool isPlain = char.IsAsciiLetterOrDigit((char)value) || (char)value is '/' or '-' or '_' or '.'
                || alsoPlain.Contains((char)value, StringComparison.Ordinal);
            text.Append(isPlain ? ((char)value).ToString() : "%" + value.ToString("X2", CultureInfo.InvariantCulture));
        }

        return text.ToString();
    }
}

/// <summary>What a client must know about TLS on the client port of this node.</summary>
/// <param name="IsFromSecret">The node issues its certificate from the secret file.</param>
public sealed record ClientPortTls(bool IsFromSecret = false, bool IsSelfSigned = false, bool RequiresCertificate = false);

/// <summary>What a command calls.</summary>
public enum CommandTarget
{
    EtcdApi,

    /// <summary>The REST API, or the JSON gateway of a node.</summary>
    RestApi,

    /// <summary>A page of the dashboard: the command is a link.</summary>
    Page,
}
