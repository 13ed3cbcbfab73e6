using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.RegularExpressions;
using WebEtcd.Node.Options;

namespace WebEtcd.Node.Notifications;

/// <summary>The parts of <c>--notify-url</c>: where a request goes, its login, and the secrets that no text may show.</summary>
internal sealed partial class ReceiverAddress
{
    private const int MaxShownCharacters = 500;
    private const string Mask = "***";

    /// <summary>Words of the paths of known services. Hiding them would garble the answers.</summary>
    private static readonly string[] s_plainWords = ["alerts", "hook", "hooks", "webhook", "webhooks", "services", "messages", "true"];

    /// <summary>The longest first.</summary>
    private readonly string[] _secrets;

    public ReceiverAddress(Uri url, MessageFormat format)
    {
        string target = url.GetComponents(UriComponents.HttpRequestUrl, UriFormat.UriEscaped);
        string[] parameters = url.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries);

        // Without this parameter, Discord answers before it has saved the message, and also if it then drops it.
        if (format == MessageFormat.Discord && !parameters.Any(parameter => parameter.StartsWith("wait=", StringComparison.Ordinal)))
        {
            target += url.Query.Length == 0 ? "?wait=true" : "&wait=true";
        }

        Target = new Uri(target);
        string[] login = url.UserInfo.Split(':', 2);
        string password = login.Length > 1 ? login[1] : "";
        if (url.UserInfo.Length > 0)
        {
            // In a URL, a plus is a space only in the query.
            byte[] escaped = Encoding.UTF8.GetBytes($"{login[0]}:{password}".Replace("+", "%2B", StringComparison.Ordinal));
            byte[] plain = WebUtility.UrlDecodeToBytes(escaped, 0, escaped.Length);
            Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(plain));
        }

        // A receiver may repeat a secret with any escaping. Letters and digits stay the same in all of them.
        string[] values = [.. parameters.Select(parameter => parameter.Split('=', 2)[^1])];
        string[] parts = [.. login, url.AbsolutePath, .. values, Authorization?.Parameter ?? ""];
        IEnumerable<string> words = parts.Select(Uri.UnescapeDataString)
            .SelectMany(part => Word().Matches(part)).Select(word => word.Value);
        string[] wholes = [password, url.PathAndQuery == "/" ? "" : url.PathAndQuery];
        _secrets =
        [
            .. wholes.Concat(wholes.Select(Uri.UnescapeDataString)).Concat(words.Except(s_plainWords))
                .Where(secret => secret.Length > 0)
                .OrderByDescending(secret => secret.Length),
        ];
    }

    /// <summary>The URL without its login.</summary>
    public Uri Target { get; }

    /// <summary>Null if the URL has no login.</summary>
    public AuthenticationHeaderValue? Authorization { get; }

    /// <summary>Returns a text of the receiver or of the network as one short line, without secrets or control characters.</summary>
    public string Show(string text)
    {
        // An error of a proxy names the proxy's URL with its login.
        string hidden = Login().Replace(text, $"//{Mask}@");
        hidden = _secrets.Aggregate(hidden, (rest, secret) => rest.Replace(secret, Mask, StringComparison.OrdinalIgnoreCase));

        // Cut only now, because a part of a secret would not be found.
        string start = string.Concat(hidden.EnumerateRunes().Take(MaxShownCharacters));
        return Blanks().Replace(start, " ").Trim() + (start.Length < hidden.Length ? "…" : "");
    }

    [GeneratedRegex("[A-Za-z0-9]{4,}")]
    private static partial Regex Word();

    [GeneratedRegex(@"//[^/\s@]+@")]
    private static partial Regex Login();

    [GeneratedRegex(@"[\s\p{Cc}\p{Cf}]+")]
    private static partial Regex Blanks();
}
