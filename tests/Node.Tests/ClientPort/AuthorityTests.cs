using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using WebEtcd.Http2;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.ClientPort;

/// <summary>Requests with the values that clients and proxies send in <c>:authority</c> and <c>:scheme</c> all succeed.</summary>
public sealed class AuthorityTests
{
    private const string GoClient350 = "ffa35464987451ea0ffdce94d7718602275702e05c3704cbaffff3";

    /// <summary>Authority as text, and in the Huffman code where a client uses it.</summary>
    public static TheoryData<string, string> Forms() => new()
    {
        // The Go client since 3.5.1, C core, Java, Envoy: the address, or the name that was dialled.
        { "127.0.0.1:2379", "" },
        { "127.0.0.1:2379", "089d5c0b8170dc132ebf" },
        { "etcd.example", "" },
        { "[::1]:2379", "" },
        // The Go client 3.5.0, with one address and with several.
        { "#initially=[http://127.0.0.1:2379]", "" },
        { "#initially=[http://127.0.0.1:2379]", GoClient350 },
        { "#initially=[http://127.0.0.1:2379;http://127.0.0.2:2379]", "" },
        // C core and Java with a list of addresses; percent signs from a name that was escaped.
        { "127.0.0.1:2379,127.0.0.2:2379", "089d5c0b8170dc132ebff4113ab81702e2b8265d7f" },
        { "127.0.0.1:2379,127.0.0.2:2379", "" },
        { "127.0.0.1%3A2379%2C127.0.0.2%3A2379", "" },
        // A socket of the local machine.
        { "/run/etcd.sock", "62cb6a60a9248ba0e4eb" },
        { "unix:///run/etcd.sock", "" },
        { "user@etcd.example:2379", "" },
        { "", "" },
    };

    [Theory]
    [MemberData(nameof(Forms))]
    public async Task Every_form_is_answered_again_and_again_with_either_scheme(string authority, string huffman)
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        foreach (string scheme in new[] { "http", "https" })
        {
            using RawHttp2Client client = await RawHttp2Client.ConnectAsync(server.Address);
            for (int call = 0; call < 3; call++)
            {
                // The first request spells the name out and puts it into the table of headers; the next points there; the last spells it out again.
                byte[] name = call == 1 ? [0xbe] : RawHttp2Client.Authority(authority, Convert.FromHexString(huffman));
                Assert.Equal("200", await client.RangeAsync(scheme, authority.Length == 0 ? [] : name));
            }
        }
    }

    [Theory]
    [InlineData("#initially=[http://127.0.0.1:2379]")]
    [InlineData("127.0.0.1:2379")]
    public async Task A_literal_header_name_is_found(string authority)
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        using RawHttp2Client client = await RawHttp2Client.ConnectAsync(server.Address);
        byte[] header = [0x00, 10, .. ":authority"u8, .. RawHttp2Client.Authority(authority, [])[1..]];
        Assert.Equal("200", await client.RangeAsync("http", header));
        Assert.Equal("200", await client.RangeAsync("http", header));
    }

    [Theory]
    [InlineData("http")]
    [InlineData("https")]
    public async Task In_clear_text_HTTP2_is_for_gRPC_alone_whatever_scheme_it_names(string scheme)
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        using RawHttp2Client client = await RawHttp2Client.ConnectAsync(server.Address);
        Assert.Equal("415", await client.RangeAsync(scheme, RawHttp2Client.Authority("evil.example", []), "application/json"));
    }

    [Theory]
    [InlineData("6402", "302")]
    [InlineData("aec3771a4b", "private")]
    [InlineData("f1e3c2e5f23a6ba0ab90f4ff", "www.example.com")]
    [InlineData("d07abe941054d444a8200595040b8166e082a62d1bff", "Mon, 21 Oct 2013 20:13:21 GMT")]
    [InlineData("9d29ad171863c78f0b97c8e9ae82ae43d3", "https://www.example.com")]
    [InlineData("94e7821dd7f2e6c7b335dfdfcd5b3960d5af27087f3672c1ab270fb5291f9587316065c003ed4ee5b1063d5007", "foo=ASDJKHQKBZXOQWEOPIUAXQWEOIU; max-age=3600; version=1")]
    [InlineData(GoClient350, "#initially=[http://127.0.0.1:2379]")]
    public void The_code_of_the_examples_in_RFC_7541_is_read(string code, string text) => Assert.Equal(text, HuffmanCode.Decode(Convert.FromHexString(code)));

    [Theory]
    [InlineData("localhost", true)]
    [InlineData("evil.example:80", true)]
    [InlineData("[fe80::1]", true)]
    [InlineData("a:b", false)]
    [InlineData(":80", false)]
    [InlineData("[::1", false)]
    [InlineData("a/b", false)]
    public void A_valid_host_is_not_changed(string authority, bool isHost)
    {
        byte[] block = RawHttp2Client.Authority(authority, []);
        byte[] before = [.. block];
        Assert.Equal(!isHost, AuthorityRepair.Repair(new ReadOnlySequence<byte>(block)));
        Assert.Equal(isHost, before.SequenceEqual(block));
        if (!isHost)
        {
            Assert.Equal(new string('x', authority.Length), Encoding.ASCII.GetString(block[2..]));
        }
    }

    [Fact]
    public async Task Split_headers_and_garbage_pass_unchanged()
    {
        for (int seed = 1; seed <= 300; seed++)
        {
            var random = new Random(seed);
            byte[] garbage = new byte[random.Next(200)];
            random.NextBytes(garbage);
            byte[] headers = [0x83, 0x86, .. RawHttp2Client.Authority(seed % 2 == 0 ? "#initially=[a]" : "a.example", []), .. garbage];
            byte[] sent = [.. RawHttp2Client.Preface, .. RawHttp2Client.Frame(1, 4, 1, headers), .. RawHttp2Client.Frame(0, 1, 1, garbage), .. garbage];
            var pipe = new Pipe();
            var reader = new FirstHeadersReader(pipe.Reader);
            Task writing = WriteAsync(pipe.Writer, sent, random);
            var received = new List<byte>();
            while (true)
            {
                ReadResult read = await reader.ReadAsync().AsTask().Soon();
                SequencePosition consumed = read.Buffer.GetPosition(read.IsCompleted ? read.Buffer.Length : random.NextInt64(read.Buffer.Length + 1));
                received.AddRange(read.Buffer.Slice(0, consumed).ToArray());
                reader.AdvanceTo(consumed);
                if (read.IsCompleted)
                {
                    break;
                }
            }

            await writing;
            byte[] expected = Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(sent).Replace("#initially=[a]", "xxxxxxxxxxxxxx", StringComparison.Ordinal));
            Assert.True(expected.SequenceEqual(received), $"seed {seed}");
        }
    }

    private static async Task WriteAsync(PipeWriter writer, byte[] bytes, Random random)
    {
        for (int at = 0; at < bytes.Length;)
        {
            int count = Math.Min(random.Next(1, 40), bytes.Length - at);
            await writer.WriteAsync(bytes.AsMemory(at, count));
            at += count;
            await Task.Yield();
        }

        await writer.CompleteAsync();
    }
}
