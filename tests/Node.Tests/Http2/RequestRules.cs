using WebEtcd.Http2;
using static WebEtcd.Node.Tests.Http2.SentFrame;

namespace WebEtcd.Node.Tests.Http2;

/// <summary>RFC 9113, section 8: what a request consists of.</summary>
internal static class RequestRules
{
    private const byte End = Http2Flags.EndStream;
    private const string Accepted = "";
    private const string Malformed = "stream 1: Protocol";

    private static readonly (string Name, string Value) Method = (":method", "POST");
    private static readonly (string Name, string Value) Scheme = (":scheme", "http");
    private static readonly (string Name, string Value) Path = (":path", "/etcdserverpb.KV/Range");
    private static readonly (string Name, string Value) Type = ("content-type", "application/grpc");
    private static readonly (string Name, string Value)[] Required = [Method, Scheme, Path];

    public static readonly ProtocolRule[] All =
    [
        new("8.1 a second header without END_STREAM", Malformed, Call(1), Header(1, 0, ("a", "b"))),
        new("8.1 a trailer", Accepted, Call(1), Header(1, End, ("a", "b"))),
        .. Required.Select(pseudo => new ProtocolRule(
            $"8.1 a trailer that repeats {pseudo.Name}", Malformed, Call(1), Header(1, End, pseudo))),
        new("8.1.1 a body longer than Content-Length", Malformed, Call(1, 0, ("content-length", "1")), Data(1, length: 2)),
        new("8.1.1 a body shorter than Content-Length", Malformed, Call(1, 0, ("content-length", "9")), Data(1, End, 8)),
        new("8.1.1 parts of a body that are longer than Content-Length", Malformed, Call(1, 0, ("content-length", "3")), Data(1, length: 2), Data(1, End, 2)),
        new("8.1.1 a Content-Length without a body", Malformed, Call(1, End, ("content-length", "1"))),
        new("8.1.1 a trailer before the end of the body", Malformed, Call(1, 0, ("content-length", "3")), Data(1, length: 2), Header(1, End, ("a", "b"))),
        new("8.1.1 a body as long as Content-Length", Accepted, Call(1, 0, ("content-length", "3")), Data(1, length: 2), Data(1, length: 1)),
        new("8.2.1 a field name with an uppercase letter", Malformed, Call(1, 0, ("Grpc-Timeout", "1S"))),
        new("8.2.1 a line break in a value", Malformed, Call(1, 0, ("a", "b\r\nc: d"))),
        new("8.2.2 the field Connection", Malformed, Call(1, 0, ("connection", "keep-alive"))),
        new("8.2.2 the field Transfer-Encoding", Malformed, Call(1, 0, ("transfer-encoding", "chunked"))),
        .. NearMisses("trailers").Select(value => new ProtocolRule(
            $"8.2.2 the field TE with the value {value}", Malformed, Call(1, 0, ("te", value)))),
        new("8.2.2 the field TE", Accepted, Call(1, 0, ("te", "trailers"))),
        .. NearMisses(":authority").Select(name => new ProtocolRule(
            $"8.3 the unknown pseudo-header field {name}", Malformed, Header(1, 0, [.. Required, (name, "a"), Type]))),
        new("8.3 a pseudo-header field of responses", Malformed, Header(1, 0, Method, Scheme, Path, (":status", "200"), Type)),
        new("8.3 a pseudo-header field behind a regular one", Malformed, Header(1, 0, Method, Scheme, Type, Path)),
        new("8.3 two methods", Malformed, Header(1, 0, Method, Method, Scheme, Path, Type)),
        new("8.3 two schemes", Malformed, Header(1, 0, Method, Scheme, Scheme, Path, Type)),
        new("8.3 two paths", Malformed, Header(1, 0, Method, Scheme, Path, Path, Type)),
        new("8.3 two authorities", Malformed, Header(1, 0, Method, Scheme, Path, (":authority", "a"), (":authority", "a"), Type)),
        new("8.3.1 no method", Malformed, Header(1, 0, Scheme, Path, Type)),
        new("8.3.1 no scheme", Malformed, Header(1, 0, Method, Path, Type)),
        new("8.3.1 no path", Malformed, Header(1, 0, Method, Scheme, Type)),
        new("8.3.1 an empty path", Malformed, Header(1, 0, Method, Scheme, (":path", ""), Type)),
        new("8.3.1 the path of OPTIONS", Accepted, Header(1, 0, (":method", "OPTIONS"), Scheme, (":path", "*"))),
    ];

    /// <summary>Texts that pass for the word if only their beginning or their length is compared.</summary>
    private static string[] NearMisses(string word) => [word[..^1], word + "x", word[..^1] + "x"];
}
