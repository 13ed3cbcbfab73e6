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

    /// <summary>A named token that the commands contain in place of a password; null to ask for the password.</summary>
    public string? Token { get; init; }

    /// <summary>The flags with which etcdctl reaches the cluster that a console shows, not quoted; null to reach this node.</summary>
    public IReadOnlyList<string>? SourceFlags { get; init; }

    /// <summary>The address of the node, without a slash at the end.</summary>
    public string Address => Endpoint + baseUrl.AbsolutePath.TrimEnd('/');

    // gRPC has no path in front of its methods.
    private string Endpoint => UrlText.Of(baseUrl);

    /// <param name="path">The part of the address after <c>/api/v1/</c>, encoded.</param>
    /// <param name="options">Quoted for the shell.</param>
    public string Curl(string path, string options = "")
    {
        string credentials = Token is not null ? $"-H 'Authorization: Bearer {Token}' " : user is not null ? $"-u {ShellText.Quote(user)} " : "";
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

    private static string Encode(ReadOnlySpan<byte> key)
    {
        StringBuilder text = new();
        foreach (byte value in key)
        {
            bool isPlain = char.IsAsciiLetterOrDigit((char)value) || (char)value is '/' or '-' or '_' or '.';
            text.Append(isPlain ? ((char)value).ToString() : "%" + value.ToString("X2", CultureInfo.InvariantCulture));
        }

        return text.ToString();
    }
}

/// <summary>What a command calls.</summary>
public enum CommandTarget
{
    EtcdApi,

    /// <summary>The REST API, or the JSON gateway of a node.</summary>
    RestApi,

    /// <summary>A page of the dashboard: the command is a link.</summary>
    Page,
}
