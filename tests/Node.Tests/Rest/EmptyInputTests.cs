using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>
/// Each input that guards or carries a write, empty and absent. Every row runs over HTTP/1.1 and HTTP/2, and sends its body with a length
/// and as a pipe. A body of null is absent.
/// </summary>
public sealed class EmptyInputTests(RawRestPort port) : IClassFixture<RawRestPort>
{
    private const string Before = "a=old a/b=old";
    private const string Replacement = """{"find":"old","with":"new"}""";
    private const string Import = """{"a":"new"}""";

    /// <summary>Stands for a backup with a=saved and a/b=saved.</summary>
    private const string Backup = "BACKUP";

    private static readonly ByteString Zero = ByteString.CopyFrom(0);

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("PUT keys/a", "If-Match:", "new", "bad_tag", "If-Match is empty")]
    [InlineData("PUT keys?key=a&ttl=600", "If-Match:", "new", "bad_tag", "If-Match is empty")]
    [InlineData("PUT keys/a", "If-Match: ,", "new", "bad_tag", "a tag has quotes")]
    [InlineData("PUT keys/a", "If-Match: \"\"", "new", "changed", "Nothing was changed")]
    [InlineData("PUT keys/a", "If-None-Match:", "new", "bad_tag", "If-None-Match is empty")]
    [InlineData("DELETE keys/a", "If-Match:", null, "bad_tag", "If-Match is empty")]
    [InlineData("DELETE keys/a?prefix", "If-Match:", null, "bad_tag", "If-Match is empty")]
    [InlineData("DELETE keys/a", "If-None-Match:", null, "bad_tag", "If-None-Match is empty")]
    [InlineData("PUT keys/a", "Etcd-Note: why", null, "no_body", "line break")]
    [InlineData("PUT keys/a", "Etcd-Note:", null, "no_body", "line break")]
    [InlineData("PUT keys?key=a&ttl=600", "Grpc-Metadata-Etcd-Note: why", null, "no_body", "line break")]
    [InlineData("PUT keys/a", "Authorization:", "new", "bad_token", "")]
    [InlineData("PUT keys/a", "Authorization: Bearer", "new", "bad_token", "")]
    [InlineData("PUT keys/a", "Content-Range:", "new", "not_whole", "")]
    [InlineData("PUT keys/a", "Grpc-Timeout:", "new", "bad_request", "grpc-timeout")]
    [InlineData("PUT keys/", null, "new", "no_key", "")]
    [InlineData("PUT keys?key=", null, "new", "no_key", "")]
    [InlineData("PUT keys/a?key=", null, "new", "bad_parameter", "'key'")]
    [InlineData("PUT keys/a?ttl=", null, "new", "bad_parameter", "'ttl'")]
    [InlineData("PUT keys/a?ttl", null, "new", "bad_parameter", "'ttl'")]
    [InlineData("PUT keys/a?lease=", null, "new", "bad_lease", "")]
    [InlineData("PUT keys/a?revision=", null, "new", "bad_parameter", "'revision'")]
    [InlineData("DELETE keys", null, null, "no_key", "")]
    [InlineData("DELETE keys/?prefix", null, null, "no_key", "")]
    [InlineData("DELETE keys?key=&prefix", null, null, "no_key", "")]
    [InlineData("DELETE keys/a?dryRun=", null, null, "bad_parameter", "'dryRun'")]
    [InlineData("DELETE keys/a?prefix=", null, null, "bad_parameter", "prefix=true")]
    [InlineData("PUT keys/?key=", null, "new", "no_key", "leave out the slash")]
    [InlineData("POST import?overwrite=", null, Import, "bad_parameter", "overwrite=true")]
    [InlineData("POST import/?overwrite", null, Import, "no_key", "leave out the slash")]
    [InlineData("POST replace/", null, Replacement, "no_key", "leave out the slash")]
    [InlineData("POST replace?secrets=", null, Replacement, "bad_parameter", "secrets=true")]
    [InlineData("POST restore/?prefix", null, Backup, "no_key", "leave out the slash")]
    [InlineData("POST restore/a?prefix=", null, Backup, "bad_parameter", "prefix=true")]
    [InlineData("POST txn", null, null, "bad_transaction", "")]
    [InlineData("POST txn", null, "", "bad_transaction", "")]
    [InlineData("POST txn", null, """{"then":[{"op":"delete","key":"","prefix":true}]}""", "bad_request", "key")]
    [InlineData("POST txn", null, """{"else":[{"op":"delete","key64":"","prefix":true}]}""", "bad_request", "key")]
    [InlineData("POST txn", null, """{"then":[{"op":"delete","prefix":true}]}""", "bad_transaction", "must have key")]
    [InlineData("POST txn", null, """{"then":[{"op":"put","key":"","value":"new"}]}""", "bad_request", "key")]
    [InlineData("POST txn", null, """{"then":[{"op":"put","key":"a"}]}""", "bad_transaction", "must have value")]
    [InlineData("POST txn", null, """{"then":[{"op":"put","key":"a","value":null}]}""", "bad_transaction", "must have value")]
    [InlineData("POST txn", null, """{"then":[{"op":"put","key":"a","value":"new","lease":""}]}""", "bad_lease", "")]
    [InlineData("POST txn", null, """{"if":null,"then":[{"op":"delete","key":"a"}]}""", "bad_transaction", "if")]
    [InlineData("POST txn", null, """{"if":[{}],"then":[{"op":"delete","key":"a"}]}""", "bad_transaction", "if[0]")]
    [InlineData("POST txn", null, """{"if":[{"key":"","exists":false}],"then":[{"op":"delete","key":"a"}]}""", "bad_request", "key")]
    [InlineData("POST txn", null, """{"if":[{"key":"a","revision":null}]}""", "bad_transaction", "if[0]")]
    [InlineData("POST txn", null, """{"if":[{"key":"a","revision":""}]}""", "bad_transaction", "if[0].revision")]
    [InlineData("POST txn", null, """{"if":[{"key":"a","lease":""}]}""", "bad_lease", "")]
    [InlineData("POST txn", null, """{"if":[{"key":"a","value":"old","is":""}]}""", "bad_transaction", "'is'")]
    [InlineData("POST leases", null, null, "bad_parameter", "'ttl'")]
    [InlineData("POST leases?ttl=", null, null, "bad_parameter", "'ttl'")]
    [InlineData("POST leases//renew", null, null, "bad_lease", "")]
    [InlineData("DELETE leases/", null, null, "no_such_path", "")]
    [InlineData("POST import?overwrite", null, null, "bad_file", "empty")]
    [InlineData("POST import?overwrite", null, "", "bad_file", "empty")]
    [InlineData("POST import?overwrite&key=", null, Import, "no_key", "'key' is empty")]
    [InlineData("POST import?overwrite&format=", null, Import, "bad_parameter", "'format'")]
    [InlineData("POST import/a?overwrite&prune&leased=", null, Import, "bad_parameter", "'leased'")]
    [InlineData("POST import/a?overwrite&prune&replaceAll=", null, Import, "bad_parameter", "replaceAll=true")]
    [InlineData("POST restore/a?replaceAll=", null, Backup, "bad_parameter", "replaceAll=true")]
    [InlineData("POST restore/a?secrets=", null, Backup, "bad_parameter", "secrets=true")]
    [InlineData("POST import?overwrite&invalid=", null, Import, "bad_parameter", "'invalid'")]
    [InlineData("POST import?overwrite&unchangedSince=", null, Import, "bad_parameter", "'unchangedSince'")]
    [InlineData("POST import?overwrite", "If-Match:", Import, "bad_tag", "unchangedSince")]
    [InlineData("POST import?overwrite&prune&key=", null, Import, "no_key", "'key' is empty")]
    [InlineData("POST replace?unchangedSince=", null, Replacement, "bad_parameter", "'unchangedSince'")]
    [InlineData("POST restore/a?unchangedSince=", null, Backup, "bad_parameter", "'unchangedSince'")]
    [InlineData("POST restore/a?revision=", null, null, "bad_parameter", "'revision'")]
    [InlineData("POST restore/a?revision=", null, Backup, "bad_body", "reads no backup")]
    [InlineData("GET export?revision=", null, null, "bad_parameter", "'revision'")]
    [InlineData("POST replace", null, null, "bad_request", "body")]
    [InlineData("POST replace?key=", null, Replacement, "no_key", "'key' is empty")]
    [InlineData("POST replace?key&dryRun", null, Replacement, "no_key", "'key' is empty")]
    [InlineData("POST replace?invalid=", null, Replacement, "bad_parameter", "'invalid'")]
    [InlineData("POST replace", null, """{"find":"","with":"new"}""", "bad_request", "")]
    [InlineData("POST replace", null, """{"find":"","with":"new","regex":true}""", "bad_request", "")]
    [InlineData("POST replace", null, """{"find":"old"}""", "bad_request", "'with'")]
    [InlineData("POST replace", null, """{"find":"old","with":null}""", "bad_request", "'with'")]
    [InlineData("POST replace", null, """{"find":"old","with":"new","wholeWord":""}""", "bad_request", "'wholeWord'")]
    [InlineData("POST restore/a", null, null, "bad_parameter", "'backup' is missing")]
    [InlineData("POST restore/a", "Content-Length: 0", null, "bad_parameter", "'backup' is missing")]
    [InlineData("POST restore/a?backup=", null, null, "not_found", "")]
    [InlineData("POST restore/a?backup=", null, Backup, "bad_body", "named backup")]
    [InlineData("POST restore/", null, Backup, "no_key", "")]
    [InlineData("POST restore?key=&prefix", null, Backup, "no_key", "'key' is empty")]
    [InlineData("POST runs//undo", null, null, "no_such_path", "")]
    [InlineData("DELETE runs/", null, null, "no_such_path", "")]
    [InlineData("PUT limits/", null, """{"maxBytes":1}""", "bad_request", "name a folder")]
    [InlineData("PUT limits/a", null, null, "bad_limit", "body")]
    [InlineData("PUT limits/a", null, "{}", "bad_request", "a limit needs")]
    [InlineData("PUT limits/a", null, """{"maxBytes":"","maxWritesPerSecond":1}""", "bad_limit", "'maxBytes'")]
    [InlineData("PUT limits/a", null, """{"maxBytes":1,"maxWritesPerSecond":""}""", "bad_limit", "'maxWritesPerSecond'")]
    [InlineData("PUT limits/a", null, """{"maxBytes":1,"mode":""}""", "bad_limit", "'mode'")]
    [InlineData("DELETE limits/", null, null, "not_found", "")]
    [InlineData("POST tokens", null, null, "bad_request", "body")]
    [InlineData("POST tokens", null, """{"name":""}""", "bad_request", "name")]
    [InlineData("POST tokens", null, """{"name":"t","user":""}""", "not_possible", "user")]
    [InlineData("POST tokens", null, """{"name":"t","folder":""}""", "bad_request", "'folder'")]
    [InlineData("POST tokens", null, """{"name":"t","folder64":""}""", "bad_request", "'folder'")]
    [InlineData("POST tokens", null, """{"name":"t","readOnly":""}""", "bad_request", "'readOnly'")]
    [InlineData("POST tokens", null, """{"name":"t","expires":""}""", "bad_request", "'expires'")]
    [InlineData("DELETE tokens/", null, null, "bad_request", "id")]
    [InlineData("PUT password", null, """{"current":"rpw","new":""}""", "bad_request", "password")]
    [InlineData("PUT password", null, """{"new":"other"}""", "bad_request", "'current'")]
    public async Task Input_that_leaves_a_doubt_is_refused(string call, string? header, string? body, string code, string cause)
    {
        byte[]? bytes = await BytesOfAsync(body);
        long revision = await ResetAsync("old");
        foreach (Framing framing in FramingsOf(bytes))
        {
            JsonElement answer = await port.SendAsync(framing, call, header, bytes);

            Assert.True(CodeOf(answer) == code, $"{framing}: {answer}");
            Assert.Contains(cause, answer.GetProperty("detail").GetString(), StringComparison.Ordinal);
            Assert.Equal(revision, (await ReadAllAsync()).Header.Revision);
        }
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("PUT keys/a", null, null, "a= a/b=old")]
    [InlineData("PUT keys/a?ttl=600", null, null, "a=(lease) a/b=old")]
    [InlineData("PUT keys/a", "If-Match: *", null, "a= a/b=old")]
    [InlineData("PUT keys/a", null, "", "a= a/b=old")]
    [InlineData("PUT keys/a", "Etcd-Note: why", "new", "a=new a/b=old")]
    [InlineData("PUT keys/a", "Etcd-Note:", "new", "a=new a/b=old")]
    [InlineData("PUT keys/a", "Content-Type:", "new", "a=new a/b=old")]
    [InlineData("PUT keys/a", "Content-Encoding:", "new", "a=new a/b=old")]
    [InlineData("PUT keys/a?", null, "new", "a=new a/b=old")]
    [InlineData("DELETE keys/a", "Etcd-Note: why", null, "a/b=old")]
    [InlineData("DELETE keys/a?prefix=false", null, null, "a/b=old")]
    [InlineData("DELETE keys/a?prefix", null, null, "")]
    [InlineData("POST txn", null, "{}", Before)]
    [InlineData("POST txn", null, """{"if":[],"then":[{"op":"put","key":"a","value":"","lease":null}]}""", "a= a/b=old")]
    [InlineData("POST txn", null, """{"if":[{"key":"a","value":""}],"then":[{"op":"delete","key":"a"}]}""", Before)]
    [InlineData("POST leases?ttl=600", "Etcd-Note: why", null, Before)]
    [InlineData("POST import", null, Import, Before)]
    [InlineData("POST import?overwrite=true", null, Import, "a=new a/b=old")]
    [InlineData("POST import?overwrite", null, Import, "a=new a/b=old")]
    [InlineData("POST import?overwrite&dryRun=", null, Import, Before)]
    [InlineData("POST import?key=a&from=", null, """{"a/c":"new"}""", "a=old a/a/c=new a/b=old")]
    [InlineData("POST replace", null, Replacement, "a=new a/b=new")]
    [InlineData("POST replace?dryRun=", null, Replacement, Before)]
    [InlineData("POST replace?key=a", null, """{"find":"old","with":""}""", "a=old a/b=")]
    [InlineData("POST restore/a", null, Backup, "a=old a/b=saved")]
    [InlineData("POST restore?key=a", "Etcd-Backup-Key:", Backup, "a=old a/b=saved")]
    [InlineData("POST restore/a?dryRun=", null, Backup, Before)]
    [InlineData("POST restore?prefix", null, Backup, "a=saved a/b=saved")]
    [InlineData("POST replace/a/", null, Replacement, "a=old a/b=new")]
    [InlineData("POST replace", null, """{"find":"OLD","with":"new"}""", Before)]
    [InlineData("POST replace", null, """{"find":"O.D","with":"new","regex":true}""", Before)]
    [InlineData("POST replace", null, """{"find":"OLD","with":"new","matchCase":true}""", Before)]
    [InlineData("POST replace", null, """{"find":"OLD","with":"new","matchCase":false}""", "a=new a/b=new")]
    [InlineData("GET keys/?prefix=&keysOnly=", null, null, Before)]
    public async Task Input_that_is_meant_works(string call, string? header, string? body, string after)
    {
        byte[]? bytes = await BytesOfAsync(body);
        foreach (Framing framing in FramingsOf(bytes))
        {
            await ResetAsync("old");

            JsonElement answer = await port.SendAsync(framing, call, header, bytes);

            Assert.True(CodeOf(answer) is null, $"{framing}: {answer}");
            Assert.Equal((framing, after), (framing, await DescribeKeysAsync()));
        }
    }

    [Theory]
    [InlineData("If-Match:")]
    [InlineData("If-None-Match:")]
    public async Task A_read_ignores_an_empty_tag(string header)
    {
        await ResetAsync("7");
        foreach (Framing framing in FramingsOf(null))
        {
            Assert.Equal("7", (await port.SendAsync(framing, "GET keys/a", header, null)).GetRawText());
        }
    }

    [Fact]
    public async Task An_empty_upload_restores_nothing()
    {
        await ResetAsync("old");
        foreach (Framing framing in Framing.All)
        {
            JsonElement answer = await port.SendAsync(framing, "POST restore?prefix", null, []);

            Assert.Equal((400, Before), (answer.GetProperty("status").GetInt32(), await DescribeKeysAsync()));
        }
    }

    /// <summary>In HTTP/2, an empty pipe is the same as no body.</summary>
    [Theory]
    [InlineData(false, false, "a= a/b=old")]
    [InlineData(false, true, "a= a/b=old")]
    [InlineData(true, false, "a= a/b=old")]
    [InlineData(true, true, Before)]
    public async Task An_empty_value_with_a_note_is_written_if_a_header_announces_it(bool isHttp2, bool isPipe, string after)
    {
        await ResetAsync("old");

        JsonElement answer = await port.SendAsync(new Framing(isHttp2, isPipe), "PUT keys/a", "Etcd-Note: why", []);

        Assert.Equal((after == Before ? "no_body" : null, after), (CodeOf(answer), await DescribeKeysAsync()));
    }

    [Theory]
    [InlineData("Raise the timeout\n\nThe bank is slow.")]
    [InlineData("Raise the timeout\r\n\r\nThe bank is slow.")]
    [InlineData("Raise the timeout\n")]
    [InlineData("\n\nThe bank is slow.")]
    public async Task A_commit_message_as_curl_sends_it_gets_one_refusal(string note)
    {
        await ResetAsync("old");
        string head = $"PUT /api/v1/keys/a HTTP/1.1\r\nHost: localhost\r\nAuthorization: {port.Root.Token}\r\n";

        string response = await port.ExchangeAsync(Encoding.ASCII.GetBytes($"{head}Etcd-Note: {note}\r\nContent-Length: 3\r\n\r\nnew"));

        Assert.StartsWith("HTTP/1.1 400 ", response, StringComparison.Ordinal);
        Assert.Equal("no_body", CodeOf(JsonElement.Parse(response.Split("\r\n\r\n", 2)[1])));
        Assert.Equal(Before, await DescribeKeysAsync());
    }

    [Theory]
    [InlineData("Retire the job\n\nIt has moved.")]
    [InlineData("Retire the job\r\n\r\nIt has moved.")]
    [InlineData("Retire the job\n")]
    public async Task A_deletion_that_has_lost_its_condition_gets_one_refusal(string note)
    {
        await ResetAsync("old");
        string head = $"DELETE /api/v1/keys/a HTTP/1.1\r\nHost: localhost\r\nAuthorization: {port.Root.Token}\r\n";

        string response = await port.ExchangeAsync(Encoding.ASCII.GetBytes($"{head}Etcd-Note: {note}\r\nIf-Match: \"1\"\r\n\r\n"));

        Assert.Equal("cut_request", CodeOf(JsonElement.Parse(response.Split("\r\n\r\n", 2)[1])));
        Assert.Equal(Before, await DescribeKeysAsync());
    }

    [Theory]
    [InlineData(null)]
    [InlineData("{}")]
    public async Task A_whole_deletion_with_a_note_works(string? body)
    {
        byte[]? bytes = await BytesOfAsync(body);
        foreach (Framing framing in FramingsOf(bytes))
        {
            await ResetAsync("old");
            await port.SendAsync(framing, "DELETE keys/a", "Etcd-Note: why", bytes);

            Assert.Equal("a/b=old", await DescribeKeysAsync());
        }
    }

    [Fact]
    public async Task Other_requests_may_be_pipelined()
    {
        await ResetAsync("old");
        string rest = $"HTTP/1.1\r\nHost: localhost\r\nAuthorization: {port.Root.Token}\r\n";

        await port.ExchangeAsync(Encoding.ASCII.GetBytes($"GET /api/v1/keys/a {rest}Etcd-Note: why\r\n\r\n"
            + $"DELETE /api/v1/keys/a {rest}\r\nDELETE /api/v1/keys/a/b {rest}Etcd-Note: why\r\nConnection: close\r\n\r\n"));

        Assert.Equal("", await DescribeKeysAsync());
    }

    [Fact]
    public async Task A_key_in_the_query_may_follow_a_slash()
    {
        await ResetAsync("old");

        await port.SendAsync(Framing.All[0], "PUT keys/?key=a", null, [.. "new"u8]);

        Assert.Equal("a=new a/b=old", await DescribeKeysAsync());
    }

    [Fact]
    public async Task A_request_with_bare_line_feeds_works()
    {
        await ResetAsync("old");
        string head = $"PUT /api/v1/keys/a HTTP/1.1\nHost: localhost\nConnection: close\nAuthorization: {port.Root.Token}\n";

        await port.ExchangeAsync(Encoding.ASCII.GetBytes($"{head}Etcd-Note: why\nContent-Length: 3\n\nnew"));

        Assert.Equal("a=new a/b=old", await DescribeKeysAsync());
    }

    private static IEnumerable<Framing> FramingsOf(byte[]? body) => Framing.All.Where(framing => body is not null || !framing.IsPipe);

    private static string? CodeOf(JsonElement answer) => answer.TryGetProperty("code", out JsonElement code) ? code.GetString() : null;

    private async Task<byte[]?> BytesOfAsync(string? body)
    {
        if (body != Backup)
        {
            return body is null ? null : Encoding.UTF8.GetBytes(body);
        }

        // Compressed, the backup fits into one frame of HTTP/2.
        await ResetAsync("saved");
        using MemoryStream backup = new();
        await using (GZipStream packer = new(backup, CompressionLevel.Optimal))
        {
            await foreach (SnapshotResponse part in port.Node.Get<IMaintenanceService>().SnapshotAsync(new SnapshotRequest(), port.Root))
            {
                await packer.WriteAsync(part.Blob.Memory);
            }
        }

        return backup.ToArray();
    }

    /// <summary>Leaves only the keys a and a/b, with this value. Returns the revision.</summary>
    private async Task<long> ResetAsync(string value)
    {
        RequestOp Put(string key) => new() { RequestPut = new PutRequest { Key = AuthNode.Bytes(key), Value = AuthNode.Bytes(value) } };

        await port.Node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = Zero, RangeEnd = Zero }, port.Root);
        return (await port.Node.Keys.TxnAsync(new TxnRequest { Success = { Put("a"), Put("a/b") } }, port.Root)).Header.Revision;
    }

    private ValueTask<RangeResponse> ReadAllAsync() => port.Node.Keys.RangeAsync(new RangeRequest { Key = Zero, RangeEnd = Zero }, port.Root);

    private async Task<string> DescribeKeysAsync() => string.Join(' ', (await ReadAllAsync()).Kvs.Select(
        static kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}{(kv.Lease == 0 ? "" : "(lease)")}"));
}
