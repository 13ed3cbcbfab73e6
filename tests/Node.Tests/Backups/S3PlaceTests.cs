using System.Net;
using System.Net.Sockets;
using System.Text;
using Amazon.Util;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;
using WebEtcd.Testing.S3;

namespace WebEtcd.Node.Tests.Backups;

[Collection(nameof(S3Environment))]
public sealed class S3PlaceTests : IDisposable
{
    private const int LargeBytes = (16 << 20) + 5;
    private readonly S3Environment _environment;
    private readonly S3Server _server;
    private readonly S3Settings _settings;
    private readonly IBackupPlace _place;

    public S3PlaceTests(S3Environment environment)
    {
        _environment = environment;
        _server = environment.Server;
        _settings = new S3Settings(new Uri(_server.Url), null);
        _place = BackupPlaces.Open("s3://bucket/some/folder/", _settings);
        S3Environment.GiveKeys();
    }

    public void Dispose()
    {
        _server.Fault = _ => null;
        _server.Files.Clear();
        _server.Uploads.Clear();
        _server.Versions.Clear();
        _server.KeepsVersions = false;
        Assert.DoesNotContain(_server.Requests, request => request.StartsWith("unsigned", StringComparison.Ordinal));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1000)]
    [InlineData(LargeBytes)]
    public async Task A_file_is_stored_read_back_and_deleted(int length)
    {
        byte[] content = new byte[length];
        new Random(length).NextBytes(content);
        byte[]? seen = null;
        await SaveAsync("a b+c.db", content, async stored => seen = await AllAsync(stored));
        Assert.Equal(content, seen);
        Assert.Equal(content, _server.Files["bucket/some/folder/a b+c.db"]);
        StoredFile file = Assert.Single(await _place.ListAsync(default));
        Assert.Equal(("a b+c.db", length), (file.Name, (int)file.Bytes));
        await using (Stream stored = await _place.OpenAsync("a b+c.db", default))
        {
            Assert.Equal(content, await AllAsync(stored));
        }

        await _place.DeleteAsync("a b+c.db", default);
        Assert.Empty(_server.Files);
        await Assert.ThrowsAsync<FileNotFoundException>(() => _place.OpenAsync("a b+c.db", default));
    }

    [Fact]
    public async Task Deleting_frees_space_where_the_bucket_keeps_versions()
    {
        _server.KeepsVersions = true;
        await SaveAsync("a.db", [1], _ => Task.CompletedTask);
        await SaveAsync("a.db", [2], _ => Task.CompletedTask);
        await SaveAsync("a.db.enc", [3], _ => Task.CompletedTask);
        Assert.Equal(3, _server.Versions.Count);
        await _place.DeleteAsync("a.db", default);
        Assert.Equal(["bucket/some/folder/a.db.enc"], _server.Versions.Values);
        Assert.Equal(["bucket/some/folder/a.db.enc"], _server.Files.Keys);

        // Keys that may not delete versions, or a bucket that holds them: the file leaves the list at least.
        _server.Fault = line => line.Contains("versionId", StringComparison.Ordinal) ? new S3Fault(403, "AccessDenied") : null;
        await _place.DeleteAsync("a.db.enc", default);
        Assert.Empty(_server.Files);
    }

    [Fact]
    public async Task A_bucket_without_versions_is_asked_for_them_once()
    {
        _server.Requests.Clear();
        _server.KeepsVersions = false;
        _server.Files["bucket/some/folder/a.db"] = _server.Files["bucket/some/folder/b.db"] = [1];

        await _place.DeleteAllAsync(["a.db", "b.db"], default);

        Assert.Empty(_server.Files);
        Assert.Single(_server.Requests, line => line.Contains("version", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_side_files_of_macOS_are_not_listed()
    {
        _server.Files["bucket/some/folder/a.db"] = _server.Files["bucket/some/folder/._a.db"] = [1];

        Assert.Equal(["a.db"], (await _place.ListAsync(default)).Select(file => file.Name));
    }

    [Theory]
    [InlineData("https://oss-cn-hangzhou.aliyuncs.com", "https://bucket.oss-cn-hangzhou.aliyuncs.com/f")]
    [InlineData("https://bucket.store.example:9000", "https://bucket.store.example:9000/f")]
    [InlineData("https://store.example:9000", "https://store.example:9000/bucket/f")]
    public void The_bucket_is_in_the_path_or_in_the_host_as_the_store_requires(string endpoint, string address)
    {
        using Amazon.S3.AmazonS3Client client = S3Connection.Open(new S3Settings(new Uri(endpoint), null), "bucket");
        string signed = client.GetPreSignedURL(new Amazon.S3.Model.GetPreSignedUrlRequest { BucketName = "bucket", Key = "f", Expires = DateTime.UtcNow.AddHours(1) });
        Assert.Equal(address, signed.Split('?')[0]);
    }

    [Fact]
    public async Task A_list_has_all_pages_and_only_this_folder()
    {
        _server.PageSize = 2;
        string[] names = ["a.db", "b.db", "c.db", "d.db", "e.db"];
        foreach (string name in names.Select(name => "some/folder/" + name).Concat(["some/folder/deeper/x.db", "some/folder2/y.db", "z.db"]))
        {
            _server.Files["bucket/" + name] = [1];
        }

        Assert.Equal(names, (await _place.ListAsync(default)).Select(file => file.Name));
        _server.PageSize = 1000;
    }

    [Theory]
    [InlineData("", "is not a listing")]
    [InlineData("<html><body>Back soon</body></html>", "is not a listing")]
    [InlineData("<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>", "gives no token")]
    [InlineData("<R><IsTruncated>true</IsTruncated><NextContinuationToken>same</NextContinuationToken></R>", "gives no token")]
    public async Task An_answer_that_is_no_whole_listing_is_an_error(string body, string words)
    {
        _server.Fault = _ => new S3Fault { Body = body };
        IOException error = await Assert.ThrowsAsync<IOException>(() => _place.ListAsync(default).Soon());
        Assert.Contains(words, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("<IsTruncated>false</IsTruncated>", 0)]
    [InlineData("<Name>bucket</Name>", 0)]
    [InlineData("<Contents><Key>some/folder/a.db</Key></Contents>", 1)]
    public async Task A_listing_may_lack_optional_fields(string fields, int count)
    {
        _server.Fault = _ => new S3Fault { Body = $"<ListBucketResult>{fields}</ListBucketResult>" };
        Assert.Equal(count, (await _place.ListAsync(default)).Count);
    }

    [Fact]
    public async Task A_file_stays_unless_two_reads_show_wrong_content()
    {
        Exception wrong = new WrongContentException("wrong");
        await SaveAsync("intact.db", [1], Throwing(wrong));
        await Assert.ThrowsAsync<UnreadFileException>(() => SaveAsync("broken.db", [1], Throwing(new IOException())));
        await Assert.ThrowsAsync<UnreadFileException>(() => SaveAsync("unsure.db", [1], Throwing(wrong, new IOException())));
        await Assert.ThrowsAsync<OperationCanceledException>(() => SaveAsync("stopped.db", [1], Throwing(new OperationCanceledException())));
        await Assert.ThrowsAsync<WrongContentException>(() => SaveAsync("wrong.db", [1], Throwing(wrong, wrong)));
        Assert.Equal(["broken.db", "intact.db", "stopped.db", "unsure.db"], (await _place.ListAsync(default)).Select(file => file.Name));

        static Func<Stream, Task> Throwing(params Exception[] errors)
        {
            Queue<Exception> remaining = new(errors);
            return _ => remaining.TryDequeue(out Exception? error) ? Task.FromException(error) : Task.CompletedTask;
        }
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_failed_backup_leaves_no_file()
    {
        byte[] content = new byte[LargeBytes];
        await Assert.ThrowsAsync<WrongContentException>(() => SaveAsync("a.db", content, _ => throw new WrongContentException("wrong")));
        Assert.Empty(_server.Files);

        _server.Fault = line => line.Contains("partNumber=2", StringComparison.Ordinal) ? new S3Fault(403, "AccessDenied") : null;
        await Assert.ThrowsAsync<IOException>(() => SaveAsync("a.db", content, _ => Task.CompletedTask));
        Assert.Empty(_server.Files);
        Assert.Empty(_server.Uploads);

        // Cut short by an end of the process, beside one of another member that is under way.
        _server.Uploads["1"] = new UnfinishedFile("bucket/some/folder/n1-x.db", []);
        _server.Uploads["2"] = new UnfinishedFile("bucket/some/folder/n2-x.db", []);
        await _place.DeleteUnfinishedAsync(name => name.StartsWith("n1", StringComparison.Ordinal), default);
        Assert.Equal(["2"], _server.Uploads.Keys);
    }

    [Theory]
    [InlineData(403, "AccessDenied", "the credentials lack a permission or are wrong, or a quota is used up")]
    [InlineData(403, "InvalidObjectState", "the file is archived")]
    [InlineData(403, "AllAccessDisabled", "the account or the bucket is disabled")]
    [InlineData(403, "SignatureDoesNotMatch", "it rejects the credentials")]
    [InlineData(404, "NoSuchBucket", "there is no such bucket")]
    [InlineData(400, "AuthorizationHeaderMalformed", "the bucket is in another region; set --backup-s3-region, or --s3-region for a command")]
    [InlineData(500, "InternalError", "the store answers 500 (InternalError)")]
    [InlineData(400, "KMS.DisabledException", "the store answers 400 (KMS.DisabledException)")]
    [InlineData(400, "<" + S3Server.Secret + ">", "the store answers 400")]
    public async Task Errors_of_the_store_are_translated(int status, string code, string words)
    {
        _server.Fault = _ => new S3Fault(status, code, $"You sent {S3Server.KeyId} and {S3Server.Secret}");
        IOException error = await Assert.ThrowsAsync<IOException>(() => _place.ListAsync(default));
        Assert.Contains("s3://bucket/some/folder: ", error.Message, StringComparison.Ordinal);
        Assert.Contains(words, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(S3Server.Secret, error.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain(S3Server.KeyId, error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unreachable_store_is_an_error()
    {
        IBackupPlace place = BackupPlaces.Open("s3://bucket", new S3Settings(new Uri($"http://127.0.0.1:{LoopbackPorts.Free()}"), null));
        Assert.Contains("s3://bucket: the store cannot be reached", (await Assert.ThrowsAsync<IOException>(() => place.ListAsync(default))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failed_handshake_names_its_cause()
    {
        var withoutTls = new S3Settings(new UriBuilder(_server.Url) { Scheme = "https" }.Uri, null);
        IOException error = await Assert.ThrowsAsync<IOException>(() => BackupPlaces.Open("s3://bucket", withoutTls).ListAsync(default));
        Assert.Contains("The SSL connection could not be established: ", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_answer_that_echoes_the_signature_is_not_quoted()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _ = EchoAsync();
        IBackupPlace place = BackupPlaces.Open("s3://bucket", new S3Settings(new Uri($"http://{listener.LocalEndpoint}"), null));

        IOException error = await Assert.ThrowsAsync<IOException>(() => place.ListAsync(default));

        Assert.Equal("s3://bucket: the answer is not valid HTTP.", error.Message);

        // Ends with an exception when the listener is disposed.
        async Task EchoAsync()
        {
            while (true)
            {
                using TcpClient client = await listener.AcceptTcpClientAsync();
                using var reader = new StreamReader(client.GetStream());
                string echo = "";
                while (await reader.ReadLineAsync() is { Length: > 0 } line)
                {
                    echo = line.StartsWith("Authorization", StringComparison.Ordinal) ? line : echo;
                }

                await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(echo + "\r\n\r\n"));
            }
        }
    }

    [Fact]
    public async Task Each_member_deletes_its_own_old_backups()
    {
        string[] kept = ["n1-20260104T030000Z.db.enc", "n1-20260103T030000Z.db", "n1-x-20260101T030000Z.db", "n2-20260101T030000Z.db", "n1-mine.db"];
        var listed = new ListedFiles();
        foreach (string name in kept.Concat(["n1-20260102T030000Z.db.enc", "n1-20260101T030000Z.db"]))
        {
            _server.Files["bucket/some/folder/" + name] = [1];
            listed.AddBackup(name, ListedFiles.NoteOf(1, ListedFiles.OwnDirectory));
        }

        await _place.DeleteAllAsync([.. PruningRules.FindOldBackups(listed.Judge(), ["n1-"], 2, DateTimeOffset.MaxValue)], default);
        Assert.Equal(kept.Order(StringComparer.Ordinal), (await _place.ListAsync(default)).Select(file => file.Name));
    }

    [Fact]
    public async Task A_hanging_store_does_not_delay_a_stop()
    {
        TaskCompletionSource end = new();
        TaskCompletionSource asked = new();
        _server.Fault = _ =>
        {
            asked.TrySetResult();
            return new S3Fault(Until: end.Task);
        };
        using CancellationTokenSource stop = new();
        Task<IReadOnlyList<StoredFile>> list = _place.ListAsync(stop.Token);
        await asked.Task.Soon();
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => list.Soon());
        end.SetResult();
    }

    [Fact]
    public async Task Keys_come_only_from_the_environment_or_a_profile()
    {
        S3Environment.TakeKeys();
        int before = _server.Requests.Count;
        Assert.Equal(_server.Url, EC2InstanceMetadata.ServiceEndpoint);
        Assert.Contains("AWS_ACCESS_KEY_ID", (await Assert.ThrowsAsync<IOException>(() => _place.ListAsync(default))).Message, StringComparison.Ordinal);
        _environment.WriteProfile("[default]\nrole_arn = arn:aws:iam::1:role/x\ncredential_source = Ec2InstanceMetadata\n");
        await Assert.ThrowsAsync<IOException>(() => _place.ListAsync(default));
        Assert.Equal(before, _server.Requests.Count);
        Assert.False(EC2InstanceMetadata.IsIMDSEnabled);

        _environment.WriteProfile($"[default]\naws_access_key_id = {S3Server.KeyId}\naws_secret_access_key = {S3Server.Secret}\n");
        Assert.Empty(await _place.ListAsync(default));
        _environment.WriteProfile("");
    }

    [Fact]
    public async Task The_error_for_a_damaged_profile_does_not_quote_it()
    {
        _environment.WriteProfile($"[default]\n{S3Server.Secret}\n");
        try
        {
            IOException error = await Assert.ThrowsAsync<IOException>(() => _place.ListAsync(default));
            Assert.Contains("is not valid", error.Message, StringComparison.Ordinal);
            Assert.DoesNotContain(S3Server.Secret, error.ToString(), StringComparison.Ordinal);
        }
        finally
        {
            _environment.WriteProfile("");
        }
    }

    [Fact]
    public async Task The_newest_backup_of_a_folder_is_found_and_files_by_any_name()
    {
        foreach (string name in new[] { "n1-20260131T030000Z.db", "n2-20260131T040000Z.db.enc", "n1-20260131T033000Z.db", "notes.txt" })
        {
            _server.Files["bucket/f/" + name] = [1];
        }

        _server.Files["bucket/etcd-snapshot-7"] = [1];
        Assert.Equal(("s3://bucket/f/n2-20260131T040000Z.db.enc", true), await FindAsync("s3://bucket/f"));
        Assert.Equal(("s3://bucket/f/n1-20260131T030000Z.db", false), await FindAsync("s3://bucket/f/n1-20260131T030000Z.db"));
        Assert.Equal(("s3://bucket/etcd-snapshot-7", false), await FindAsync("s3://bucket/etcd-snapshot-7"));
        await Assert.ThrowsAsync<IOException>(() => FindAsync("s3://bucket"));
    }

    private async Task<(string Address, bool IsNewest)> FindAsync(string address)
    {
        FoundBackup found = await BackupPlaces.FindAsync(address, _settings, DateTimeOffset.MaxValue, default);
        return (found.Address, found.IsNewest);
    }

    private Task SaveAsync(string name, byte[] content, Func<Stream, Task> check) =>
        _place.SaveAsync(name, PartsAsync(content), check, default).Soon();

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> PartsAsync(byte[] content)
    {
        await Task.Yield();
        for (int at = 0; at < content.Length; at += 100_000)
        {
            yield return content.AsMemory(at, Math.Min(100_000, content.Length - at));
        }
    }

    private static async Task<byte[]> AllAsync(Stream stored)
    {
        using MemoryStream all = new();
        await stored.CopyToAsync(all).Soon();
        return all.ToArray();
    }
}
