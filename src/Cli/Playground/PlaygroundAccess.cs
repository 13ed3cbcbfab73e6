using System.Security.Cryptography;
using System.Text;

namespace WebEtcd.Cli.Playground;

/// <summary>
/// The random token that allows experiments with a node. Only nodes that the playground has started have a token; other nodes allow no experiments.
/// </summary>
internal sealed class PlaygroundAccess(string token, Uri? control = null)
{
    /// <summary>The environment variable with the token.</summary>
    public const string TokenVariable = "WEBETCD_PLAYGROUND_TOKEN";

    /// <summary>The environment variable with the URL of the process that started the node.</summary>
    public const string ControlVariable = "WEBETCD_PLAYGROUND_CONTROL";

    /// <summary>The request header with the token.</summary>
    public const string TokenHeader = "X-WebEtcd-Playground";

    /// <summary>The path of requests that cut the node's links to other members.</summary>
    public const string CutsPath = "/playground/cuts";

    /// <summary>The path of requests that slow the node's links. Each parameter is the name of a member, with the round trip in milliseconds.</summary>
    public const string DelaysPath = "/playground/delays";

    /// <summary>The path of requests that slow the node's disk.</summary>
    public const string SlowPath = "/playground/slow";

    /// <summary>The path of requests that read the node's <see cref="NodeReport"/>.</summary>
    public const string ReportPath = "/playground/report";

    /// <summary>The path of requests that flip a bit in the node's log.</summary>
    public const string DamagePath = "/playground/damage";

    /// <summary>The path of requests that make the node take a snapshot.</summary>
    public const string SnapshotPath = "/playground/snapshot";

    /// <summary>Why a node refuses to flip a bit until it has stored a few more entries.</summary>
    public const string ShortLog = "its WAL is too short";

    private const int TokenBytes = 32;

    private readonly byte[] _token = Encoding.UTF8.GetBytes(token);

    /// <summary>The URL of the process that runs the playground; null if that process accepts no requests.</summary>
    public Uri? Control => control;

    public string Token => token;

    /// <summary>Reads the token and the URL of the playground; null if the playground has not started this node.</summary>
    public static PlaygroundAccess? FromEnvironment() =>
        Environment.GetEnvironmentVariable(TokenVariable) is { Length: >= TokenBytes } token
            ? new PlaygroundAccess(token, ReadControl())
            : null;

    public static string NewToken() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(TokenBytes));

    /// <summary>Compares the tokens in constant time, so that response times do not reveal the token.</summary>
    public bool Allows(string? receivedToken) =>
        receivedToken is not null && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(receivedToken), _token);

    private static Uri? ReadControl() =>
        Uri.TryCreate(Environment.GetEnvironmentVariable(ControlVariable), UriKind.Absolute, out Uri? url) && url.IsLoopback ? url : null;
}
