using System.Net;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>Reads the endpoints of all commands, in the spellings of etcdctl.</summary>
internal static class EndpointText
{
    public const int DefaultPort = 2379;

    /// <summary>Returns null if the text is neither an address nor a URL with http, https, unix or unixs.</summary>
    /// <param name="usesTls">Whether an address without a scheme means https.</param>
    public static Uri? Parse(string text, bool usesTls)
    {
        if (FlagText.IsSocket(text))
        {
            return ParseSocket(text);
        }

        bool hasScheme = text.Contains("://", StringComparison.Ordinal);
        string address = hasScheme ? text : $"{(usesTls ? "https" : "http")}://{(text.StartsWith(':') ? IPAddress.Loopback + text : text)}";
        if (!Uri.TryCreate(address, UriKind.Absolute, out Uri? url) || url is not { Scheme: "http" or "https", Host.Length: > 0 })
        {
            return null;
        }

        // A URL without a port keeps that of its scheme, which a proxy uses.
        return hasScheme || UrlText.HasPort(address) ? url : new UriBuilder(url) { Port = DefaultPort }.Uri;
    }

    /// <summary>etcdctl adds up repeated <c>--endpoints</c>, while for other flags the last value counts.</summary>
    public static List<string> JoinRepeated(IReadOnlyList<string> args)
    {
        const string Name = "--endpoints";
        List<string> arguments = [];
        List<string> lists = [];
        for (int i = 0; i < args.Count; i++)
        {
            if (args[i] == Name && i + 1 < args.Count)
            {
                lists.Add(args[++i]);
            }
            else if (args[i].StartsWith(Name + "=", StringComparison.Ordinal))
            {
                lists.Add(args[i][(Name.Length + 1)..]);
            }
            else
            {
                arguments.Add(args[i]);
            }
        }

        return lists.Count == 0 ? arguments : [$"{Name}={string.Join(',', lists)}", .. arguments];
    }

    private static Uri? ParseSocket(string text)
    {
        try
        {
            return FlagText.ParseClientUrl(text);
        }
        catch (FlagFormatException)
        {
            return null;
        }
    }
}
