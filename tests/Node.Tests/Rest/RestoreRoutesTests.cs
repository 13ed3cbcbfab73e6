using System.IO.Compression;
using System.Net;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Services.Restoring;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>Restores of folders from backups, on the services of a complete member.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class RestoreRoutesTests : IAsyncLifetime
{
    private const string OwnSecret = "the secret of this member, long enough";
    private const string OtherSecret = "the secret of another cluster, long enough";
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("webetcd-restore-");
    private AuthNode _node = null!;
    private WebApplication _app = null!;
    private CallContext _caller = CallContext.None;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(PathOf("key"), OwnSecret + "\n", Cancellation);
        Directory.CreateDirectory(PathOf("backups"));
        _node = await AuthNode.StartAsync(
            $"--audit-log={PathOf("audit.log")}", "--backup-schedule=24h", $"--backup-dir={PathOf("backups")}", $"--backup-key-file={PathOf("key")}");
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddRestApiOf(_node);
        _app = builder.Build();
        _app.UseUndecodedPaths();
        _app.RequireDeclaredStatuses();
        _app.UseRestApi();
        await _app.StartAsync(Cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        await _node.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task A_folder_gets_its_state_in_the_backup_and_its_neighbours_stay()
    {
        await PutAsync("/prod/changed=0", "/prod/changed=1", "/prod/gone=1", "/prod/same=1", "/prod/earlier=1", "/production/a=1");
        await DeleteAsync("/prod/earlier");
        byte[] backup = await SaveAsync();
        await PutAsync("/prod/changed=2", "/prod/new=2", "/prod/same=1", "/production/a=2");
        await DeleteAsync("/prod/gone");
        string[] before = await AllAsync();

        string[] actions = ["/prod/changed update", "/prod/gone create", "/prod/new delete"];
        Assert.Equal(actions, ActionsOf(await SendAsync("restore//prod?dryRun", backup)));
        Assert.Equal(before, await AllAsync());
        long now = (await ReadAllAsync()).Header.Revision;
        Assert.Equal(412, (await SendAsync($"restore//prod?unchangedSince={now - 1}", backup)).Status);
        Answer restored = await SendAsync($"restore//prod?unchangedSince={now}", backup);
        Assert.Equal(now, restored.Json.GetProperty("revision").GetInt64());
        Assert.Equal(actions, ActionsOf(restored));
        Assert.Equal(3, restored.Json.GetProperty("written").GetInt32());
        Assert.Equal(restored.Json.GetProperty("firstRevision").GetInt64(), restored.Json.GetProperty("lastRevision").GetInt64());
        Assert.Equal(["/prod/changed=1", "/prod/gone=1", "/prod/same=1", "/production/a=2"], await AllAsync());
    }

    [Theory]
    [InlineData("gzip")]
    [InlineData("zip")]
    [InlineData("own key")]
    [InlineData("typed key, gzip")]
    [InlineData("no hash")]
    public async Task An_upload_may_be_packed_or_encrypted_and_leaves_no_file(string form)
    {
        await PutAsync("/prod/a=1");
        byte[] backup = await SaveAsync();
        await DeleteAsync("/prod/a");
        byte[] file = form switch
        {
            "gzip" => Gzip(backup),
            "zip" => Zip(backup),
            "own key" => await EncryptAsync(backup, OwnSecret),
            "no hash" => backup[..^32],
            _ => Gzip(await EncryptAsync(backup, OtherSecret)),
        };
        Answer answer = await SendAsync("restore//prod", file, secret: form.StartsWith("typed", StringComparison.Ordinal) ? OtherSecret : null);
        Assert.Equal(["/prod/a create"], ActionsOf(answer));
        Assert.Equal(form != "no hash", answer.Json.GetProperty("verified").GetBoolean());
        string scratch = Path.GetDirectoryName(_node.Runtime.State.Storage.Scratch.NewPath())!;
        Assert.DoesNotContain(Directory.GetFiles(scratch, "scratch-*"), path => !path.EndsWith("reserve", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("flipped", "hash at its end does not match")]
    [InlineData("cut", "is incomplete")]
    [InlineData("cut at a page", "cut short")]
    [InlineData("cut gzip", "incomplete")]
    [InlineData("text", "not a backup")]
    [InlineData("zstd", "compressed with zstd")]
    [InlineData("other key", "the encryption key is wrong")]
    public async Task A_file_that_cannot_be_read_is_refused_with_the_cause(string fault, string cause)
    {
        await PutAsync("/prod/a=1");
        byte[] backup = await SaveAsync();
        await PutAsync("/prod/a=2");
        byte[] file = fault switch
        {
            "flipped" => [.. backup[..9000], (byte)~backup[9000], .. backup[9001..]],
            "cut" => backup[..^100],
            "cut at a page" => backup[..8192],
            "cut gzip" => Gzip(backup)[..^30],
            "text" => "a=1"u8.ToArray(),
            "zstd" => [0x28, 0xB5, 0x2F, 0xFD, 0],
            _ => await EncryptAsync(backup, OtherSecret),
        };
        Answer answer = await SendAsync("restore//prod", file);
        Assert.Equal(400, answer.Status);
        Assert.Contains(cause, answer.Text, StringComparison.Ordinal);
        Assert.Equal(["/prod/a=2"], await AllAsync());
    }

    [Fact]
    public async Task Scheduled_backups_of_any_member_are_listed_and_only_they_are_opened()
    {
        await PutAsync("/prod/a=1");
        byte[] backup = await SaveAsync();
        await DeleteAsync("/prod/a");
        await File.WriteAllBytesAsync(PathOf("backups/n2-20300131T030000Z.db.enc"), await EncryptAsync(backup, OwnSecret), Cancellation);
        await File.WriteAllBytesAsync(PathOf("backups/n1-20300130T030000Z.db"), backup, Cancellation);
        await File.WriteAllBytesAsync(PathOf("backups/notes.txt"), backup, Cancellation);
        await File.WriteAllBytesAsync(PathOf("outside.db"), backup, Cancellation);

        JsonElement listed = (await SendAsync("backups", method: "GET")).Json.GetProperty("backups");
        Assert.Equal(["n2-20300131T030000Z.db.enc", "n1-20300130T030000Z.db"], listed.EnumerateArray().Select(item => item.GetProperty("name").GetString()));
        Assert.Equal(404, (await SendAsync("restore//prod?backup=../outside.db")).Status);
        Assert.Contains("is not encrypted", (await SendAsync("restore//prod?backup=n1-20300130T030000Z.db")).Text, StringComparison.Ordinal);
        Assert.Equal(["/prod/a create"], ActionsOf(await SendAsync("restore//prod?backup=n2-20300131T030000Z.db.enc")));
    }

    [Fact]
    public async Task Nothing_is_deleted_for_a_missing_folder_or_backup()
    {
        await PutAsync("/other/a=1");
        byte[] backup = await SaveAsync();
        await PutAsync("/prod/a=1");
        Assert.Matches("^The upload has no keys in “/prod/”. Check the folder's name, .*snapshot download .* --at", await DetailAsync("restore//prod"));
        Assert.StartsWith("The upload has no keys in “other/”. Did you mean “/other/”? To delete", await DetailAsync("restore/other"));
        Assert.Contains("no_key", (await SendAsync("restore", backup)).Text, StringComparison.Ordinal);
        Assert.Contains("'backup' is missing", (await SendAsync("restore//prod")).Text, StringComparison.Ordinal);
        Assert.Equal(["/other/a=1", "/prod/a=1"], await AllAsync());

        async Task<string?> DetailAsync(string path) => (await SendAsync(path, backup)).Json.GetProperty("detail").GetString();
    }

    [Fact]
    public async Task A_key_comes_back_only_with_its_lease_and_a_released_lock_does_not()
    {
        foreach (long lease in new long[] { 7, 8 })
        {
            await _node.Leases.GrantAsync(new LeaseGrantRequest { ID = lease, TTL = 3600 }, _caller);
            await _node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes($"/prod/w{lease}"), Lease = lease }, _caller);
        }

        await _node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("/prod/lock/8"), Lease = 8 }, _caller);
        byte[] backup = await SaveAsync();
        await _node.Leases.RevokeAsync(new LeaseRevokeRequest { ID = 7 }, _caller);
        await DeleteAsync("/prod/w8");
        await DeleteAsync("/prod/lock/8");
        Assert.Equal(
            ["/prod/lock/8 lockReleased", "/prod/w7 leaseEnded", "/prod/w8 create"], ActionsOf(await SendAsync("restore//prod", backup)));
        Assert.Equal(8, Assert.Single((await ReadAllAsync()).Kvs).Lease);
    }

    [Fact]
    public async Task Only_root_reads_backups_and_the_audit_log_has_no_secret()
    {
        await PutAsync("/app/a=1");
        byte[] backup = await EncryptAsync(await SaveAsync(), OtherSecret);
        await _node.AddUserAsync("alice", "apw");
        await _node.GrantAsync("alice", (Permission.Types.Type.Readwrite, "/app/", "/app0"));
        await _node.EnableAsync();
        _caller = await _node.LoginAsync("alice", "apw");
        Assert.Equal(403, (await SendAsync("backups", method: "GET")).Status);
        Assert.Equal(403, (await SendAsync("restore//app?backup=a.db")).Status);
        Assert.Equal(403, (await SendAsync("restore//app", backup, OtherSecret)).Status);
        _caller = await _node.LoginAsync("root", "rpw");
        Assert.Equal(200, (await SendAsync("restore//app?dryRun", backup, OtherSecret)).Status);

        using var patience = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        patience.CancelAfter(TimeSpan.FromSeconds(60));
        string[] uploads;
        while ((uploads = await ReadAuditLinesAsync("BackupUpload", patience.Token)).Length < 2)
        {
            await Task.Delay(20, patience.Token);
        }

        Assert.Contains("PermissionDenied", uploads[0], StringComparison.Ordinal);
        Assert.Contains("\"prefix\":\"/app/\"", uploads[1], StringComparison.Ordinal);
        Assert.Empty(await ReadAuditLinesAsync(OtherSecret, Cancellation));
    }

    [Fact]
    public async Task Hidden_values_are_neither_compared_nor_returned_nor_deleted()
    {
        await PutAsync("/prod/secret/same=1", "/prod/secret/changed=1");
        using MemoryStream backup = new(await SaveAsync());
        await PutAsync("/prod/secret/changed=2", "/prod/secret/added=1");
        BackupQuery query = new("a.db", "/prod/"u8.ToArray()) { HiddenValues = ["/prod/secret/"u8.ToArray()] };
        BackupComparison comparison = await _node.Get<IBackupReadService>().CompareUploadAsync(query, backup, _caller);
        Assert.Equal([RestoreAction.Hidden, RestoreAction.Hidden, RestoreAction.Hidden], comparison.Differences.Select(key => key.Action));
        Assert.All(comparison.Differences, key => Assert.Null(key.Saved));
    }

    [Theory]
    [InlineData(100_000, 0, "names do not fit")]
    [InlineData(20, 100_000, "take more than 1 MiB")]
    public void A_folder_that_does_not_fit_into_memory_is_refused(int keys, int valueBytes, string cause)
    {
        var value = ByteString.CopyFrom(new byte[valueBytes]);
        IEnumerable<RevisionRecord> history = Enumerable.Range(2, keys)
            .Select(i => new RevisionRecord(new Revision(i, 0), 0, IsTombstone: false, new KeyValue { Key = AuthNode.Bytes($"k{i}"), Value = value }));
        BackupComparer comparer = new(new BackupQuery("a.db", default), _ => new RangeResponse { Header = new() }, _ => true, maxBytes: 1 << 20);
        Assert.Contains(cause, Assert.Throws<EtcdException>(() => comparer.Compare(() => history, Cancellation)).Message, StringComparison.Ordinal);
    }

    private static string[] ActionsOf(Answer answer)
    {
        Assert.True(answer.Status == 200, answer.Text);
        return [.. answer.Json.GetProperty("keys").EnumerateArray().Select(key => $"{key.GetProperty("key")} {key.GetProperty("action")}")];
    }

    private static byte[] Gzip(byte[] content)
    {
        using MemoryStream packed = new();
        using (GZipStream gzip = new(packed, CompressionLevel.Fastest))
        {
            gzip.Write(content);
        }

        return packed.ToArray();
    }

    private static byte[] Zip(byte[] content)
    {
        using MemoryStream packed = new();
        using (ZipArchive zip = new(packed, ZipArchiveMode.Create))
        {
            using Stream entry = zip.CreateEntry("a.db").Open();
            entry.Write(content);
        }

        return packed.ToArray();
    }

    private static async Task<byte[]> EncryptAsync(byte[] content, string secret)
    {
        using MemoryStream encrypted = new();
        ReadOnlyMemory<byte>[] parts = [content];
        await foreach (ReadOnlyMemory<byte> part in BackupEncryption.EncryptAsync(parts.ToAsyncEnumerable(), BackupKey.OfText(secret), Cancellation))
        {
            encrypted.Write(part.Span);
        }

        return encrypted.ToArray();
    }

    private string PathOf(string name) => Path.Combine(_directory.FullName, name);

    private async Task<string[]> ReadAuditLinesAsync(string text, CancellationToken cancellation)
    {
        using StreamReader log = new(new FileStream(PathOf("audit.log"), FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return [.. (await log.ReadToEndAsync(cancellation)).Split('\n').Where(line => line.Contains(text, StringComparison.Ordinal))];
    }

    private async Task<byte[]> SaveAsync()
    {
        using MemoryStream backup = new();
        await foreach (SnapshotResponse part in _node.Get<IMaintenanceService>().SnapshotAsync(new SnapshotRequest(), _caller))
        {
            backup.Write(part.Blob.Span);
        }

        return backup.ToArray();
    }

    private async Task PutAsync(params string[] pairs)
    {
        foreach (string[] pair in pairs.Select(pair => pair.Split('=')))
        {
            await _node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes(pair[0]), Value = AuthNode.Bytes(pair[1]) }, _caller);
        }
    }

    private async Task DeleteAsync(string key) => await _node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = AuthNode.Bytes(key) }, _caller);

    private ValueTask<RangeResponse> ReadAllAsync() =>
        _node.Keys.RangeAsync(new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) }, _caller);

    private async Task<string[]> AllAsync() => [.. (await ReadAllAsync()).Kvs.Select(kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}")];

    private async Task<Answer> SendAsync(string target, byte[]? body = null, string? secret = null, string method = "POST")
    {
        using HttpClient client = new();
        using HttpRequestMessage request = new(new HttpMethod(method), $"{_app.Urls.First()}/api/v1/{target}");
        request.Content = body is null ? null : new ByteArrayContent(body);
        if (_caller.Token is { } token)
        {
            request.Headers.TryAddWithoutValidation("Authorization", token);
        }

        if (secret is not null)
        {
            request.Headers.Add(RestoreRoutes.SecretHeader, secret);
        }

        using HttpResponseMessage response = await client.SendAsync(request, Cancellation);
        return new Answer((int)response.StatusCode, Encoding.UTF8.GetString(await response.Content.ReadAsByteArrayAsync(Cancellation)));
    }

    private sealed record Answer(int Status, string Text)
    {
        public JsonElement Json => JsonElement.Parse(Text);
    }
}
