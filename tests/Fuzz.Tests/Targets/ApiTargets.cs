using System.Buffers;
using System.Buffers.Text;
using System.IO.Pipelines;
using System.Text;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using WebEtcd.Fuzz.Tests.Engine;
using WebEtcd.Node.Api;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Fuzz.Tests.Targets;

/// <summary>The bodies and headers of gRPC, the JSON gateway and the REST API.</summary>
internal static class ApiTargets
{
    private static readonly JsonParser LibraryParser = new(JsonParser.Settings.Default.WithRecursionLimit(1000));

    public static Target[] List { get; } =
    [
        new("gateway", Gateway, GatewaySeeds) { WordsOf = ["WebEtcd.Node.Api.Gateway.Json"], Weight = 2 },
        new("transaction", Transaction, TransactionSeeds) { WordsOf = ["WebEtcd.Node.Api.Rest.Keys.Txn"] },
        new("headers", Headers, () => Target.Texts("W/\"17\", \"18-gzip\"", "a%20b%c3%a9", "17.2", "694d", new PageCursor(3, 5, [97]).ToString())),
        new("jwt", Token, TokenSeeds) { WordsOf = ["WebEtcd.Node.Security.JwtTokens"] },
        new("grpc-frames", GrpcFrames, FrameSeeds),
    ];

    public static void Gateway(byte[] body)
    {
        Decode<TxnRequest>(body);
        Decode<WatchRequest>(body);
        Decode<MemberAddRequest>(body);
        Decode<AuthRoleGrantPermissionRequest>(body);
    }

    public static void Transaction(byte[] body) => Target.Accepts<ProblemException>(() => TxnReader.Read(ByteString.CopyFrom(body)));

    public static void Headers(byte[] input)
    {
        string text = Encoding.UTF8.GetString(input);
        Target.Accepts<ProblemException>(() => EntityTags.Parse("If-Match", text));
        Target.Accepts<ProblemException>(() => LeaseText.Parse(text));
        Target.Accepts<ProblemException>(() => PageCursor.Parse(input, [97], hasFolders: input.Length % 2 == 1));
        _ = EventId.TryParse(text, out _);
        NoteHeader.AddFromHttp(null, new HeaderDictionary { ["etcd-note"] = text.Split('\n') });
        NoteHeader.AddFromGrpc(null, new HeaderDictionary { ["etcd-note"] = Encoding.Latin1.GetString(input) });
    }

    /// <param name="input">A token, or its header and claims in a line each.</param>
    public static void Token(byte[] input)
    {
        JwtTokens tokens = new(TokenOptions.Parse("jwt,sign-method=HS256,priv-key=unused"), new AnySignature(), TimeProvider.System);
        IEnumerable<string> parts = Encoding.Latin1.GetString(input).Split('\n', 2).Select(part => Base64Url.EncodeToString(Encoding.Latin1.GetBytes(part)));
        foreach (string token in new[] { Encoding.UTF8.GetString(input), string.Join('.', parts) + ".AA" })
        {
            JwtTokens.FirstLoginOf(token);
            tokens.OwnerOf(token);
        }
    }

    public static void GrpcFrames(byte[] body)
    {
        foreach (string? encoding in new[] { null, GzipMessages.Name })
        {
            FrameReader reader = new(PipeReader.Create(new ReadOnlySequence<byte>(body)), 1 << 20, encoding);
            Target.Accepts<EtcdException>(() =>
            {
                while (reader.ReadAsync(TxnRequest.Parser, default).AsTask().GetAwaiter().GetResult() is not null)
                {
                    reader.Release();
                }
            });
        }
    }

    /// <summary>The library differs from etcd on unusual JSON, so the two are compared on the library's text of each decoded message.</summary>
    private static void Decode<T>(byte[] body)
        where T : class, IMessage<T>, new()
    {
        T? message = null;
        try
        {
            Target.Accepts<JsonDecodeException>(() => message = JsonInput.Decode<T>(body));
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.TooManyOps)
        {
            return;
        }

        if (message is not null)
        {
            string json = JsonFormatter.Default.Format(message);
            Assert.Equal(LibraryParser.Parse<T>(json).ToByteArray(), JsonInput.Decode<T>(Encoding.UTF8.GetBytes(json)).ToByteArray());
        }
    }

    private static IEnumerable<byte[]> GatewaySeeds() => Target.Texts(
        """{"compare":[{"key":"YQ==","result":"GREATER","target":2,"mod_revision":"5"}],"success":[{"requestPut":{"key":"YQ","lease":1e3,"prev_kv":true}}]}""",
        """{"failure":[{"request_txn":{"success":[{"request_range":{"range_end":"_w==","limit":-1,"sort_order":"DESCEND"}},null]}}],"x":[{"y":1.5}]}""",
        """{"create_request":{"key":"YQ==","filters":["NOPUT",1],"watch_id":"7"}}""",
        """{"peerURLs":["a\u00e9\ud83d\n"],"isLearner":false,"name":"b","perm":{"permType":"WRITE"}}""");

    private static IEnumerable<byte[]> TransactionSeeds() =>
    [
        .. Target.Texts(
            """{"if":[{"key":"a","is":">","version":1},{"key64":"YQ==","exists":true}],"then":[{"op":"put","key":"a","value":"b","lease":"1f"}]}""",
            """{"else":[{"op":"get","key":"a","prefix":true,"limit":5},{"op":"delete","key":"b"}]}"""),
        Encoding.Unicode.GetBytes("""{"then":[]}"""),
    ];

    private static IEnumerable<byte[]> TokenSeeds() => Target.Texts(
        """{"alg":"HS256"}""" + "\n" + """{"username":"a","revision":3,"exp":99999999999,"nbf":1,"iat":"1","webetcd_login":"b"}""");

    private static IEnumerable<byte[]> FrameSeeds()
    {
        byte[] message = new TxnRequest { Success = { new RequestOp { RequestPut = new() { Key = ByteString.CopyFromUtf8("a") } } } }.ToByteArray();
        byte[] packed = GzipMessages.Compress(message).ToArray();
        return [[0, 0, 0, 0, (byte)message.Length, .. message, 1, 0, 0, 0, (byte)packed.Length, .. packed]];
    }

    /// <summary>Lets every token reach the code behind the check of its signature.</summary>
    private sealed class AnySignature : JwtKey
    {
        public override bool CanSign => false;

        public override byte[] Sign(byte[] data) => throw new NotSupportedException();

        public override bool Verify(byte[] data, byte[] signature) => true;
    }
}
