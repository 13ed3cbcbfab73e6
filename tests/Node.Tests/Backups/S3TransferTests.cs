using System.Net;
using System.Net.Sockets;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Testing;
using WebEtcd.Testing.S3;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>Uploads and downloads whose connections break or go silent. The test moves the clock of the deadlines.</summary>
[Collection(nameof(S3Environment))]
public sealed class S3TransferTests : IDisposable
{
    private const string FilePath = "bucket/f/a.db";
    private const int LargeBytes = (16 << 20) + 5;
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly byte[] _content = new byte[10_000];
    private readonly SteppedTime _time = new();
    private readonly S3Environment _bucket;
    private readonly S3Server _server;
    private readonly IBackupPlace _place;
    private int _requestCount;

    public S3TransferTests(S3Environment bucket)
    {
        _bucket = bucket;
        _server = bucket.Server;
        _place = BackupPlaces.Open("s3://bucket/f", new S3Settings(new Uri(_server.Url), null) { Time = _time });
        bucket.Reset();
        S3Environment.GiveKeys();
        new Random(1).NextBytes(_content);
        _server.Files[FilePath] = _content;
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _bucket.Reset();
        _server.Uploads.Clear();
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task A_download_resumes_as_long_as_it_brings_new_bytes(bool obeysRanges, bool sendsTags)
    {
        (_server.ObeysRanges, _server.SendsTags) = (obeysRanges, sendsTags);
        Break(number => new S3Fault { SentBytes = obeysRanges ? 1000 : 1000 * number });
        Assert.Equal(_content, await DownloadAsync());
        Assert.Equal(10, _requestCount);
    }

    [Theory]
    [InlineData(S3Download.MaxAttempts - 1, true)]
    [InlineData(S3Download.MaxAttempts, false)]
    public async Task A_download_gives_up_after_attempts_that_bring_only_known_bytes(int fruitless, bool succeeds)
    {
        _server.ObeysRanges = false;
        Break(number => number <= 1 + fruitless ? new S3Fault { SentBytes = 1000 } : null);
        Exception? error = await Record.ExceptionAsync(async () => Assert.Equal(_content, await DownloadAsync()));
        Assert.Equal(succeeds, error is null);
        Assert.True(succeeds || (error is IOException && error.Message.StartsWith("s3://bucket/f/a.db: ", StringComparison.Ordinal)));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true, 10_000)]
    [InlineData(false, 9000)]
    [InlineData(false, 500)]
    public async Task A_download_never_joins_two_versions_of_a_file(bool sendsTags, int newLength)
    {
        _server.SendsTags = sendsTags;
        Break(number =>
        {
            _server.Files[FilePath] = number == 1 ? _content : new byte[newLength];
            return number == 1 ? new S3Fault { SentBytes = 1000 } : null;
        });
        IOException error = await Assert.ThrowsAsync<IOException>(DownloadAsync);
        Assert.Contains("was replaced", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_download_resumes_after_a_minute_without_progress()
    {
        Break(number => number == 1 ? new S3Fault { SentBytes = 1000, Stall = new() } : null);
        await using Stream stored = await _place.OpenAsync("a.db", Cancellation).Soon();
        byte[] found = new byte[_content.Length];
        await stored.ReadExactlyAsync(found.AsMemory(0, 1000), Cancellation).AsTask().Soon();
        _time.Advance(TimeSpan.FromHours(1));

        Task rest = stored.ReadExactlyAsync(found.AsMemory(1000), Cancellation).AsTask();
        Expire(TimeSpan.FromMinutes(1));
        await rest.Soon();

        Assert.Equal(_content, found);
    }

    [Fact]
    public async Task An_answer_without_length_and_range_is_read_to_its_end()
    {
        _server.ObeysRanges = false;
        Break(_ => new S3Fault { HasLength = false });
        Assert.Equal(_content, await DownloadAsync());
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_request_waits_five_minutes_for_its_headers_and_is_repeated_once(int silentRequests)
    {
        TaskCompletionSource never = new();
        Break(number => number <= silentRequests ? new S3Fault(Until: never.Task) : null);

        Task<byte[]> download = DownloadAsync();
        for (int request = 1; request <= silentRequests; request++)
        {
            await Patience.UntilAsync(() => Volatile.Read(ref _requestCount) == request);
            _time.Advance(TimeSpan.FromMinutes(5) - Second);
            Assert.Equal(request - 1, _time.Fired);
            _time.Advance(Second);
        }

        Assert.Equal(silentRequests == 2, await Record.ExceptionAsync(() => download) is IOException);
        Assert.Equal(2, _requestCount);
        never.SetResult();
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_files_of_a_command_share_a_minute_of_pauses_and_keep_their_attempts()
    {
        PauseLog pauses = new();
        IBackupPlace place = OpenForCommand(pauses);
        Break(_ => new S3Fault { SentBytes = 0 });

        await Assert.ThrowsAsync<IOException>(() => DownloadAsync(place));
        Assert.Equal([0.25, 0.5, 1, 2, 4, 8, 8, 8, 8, 8, 8, 4.25], pauses.Seconds);

        _requestCount = 0;
        await Assert.ThrowsAsync<IOException>(() => DownloadAsync(place));
        Assert.Equal((12, S3Download.MaxAttempts), (pauses.Seconds.Count, _requestCount));
        Assert.Matches(@"\ATrying again for up to a minute: .+\n\z", pauses.Remarks.ToString());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task New_bytes_renew_the_pauses_and_cause_none()
    {
        PauseLog pauses = new();
        Break(number => number > 12 ? null : new S3Fault { SentBytes = number % 6 == 0 ? 1000 : 0 });

        Assert.Equal(_content, await DownloadAsync(OpenForCommand(pauses)));
        Assert.Equal([0.25, 0.5, 1, 2, 4, 0.25, 0.5, 1, 2, 4], pauses.Seconds);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(404, "NoSuchKey", false)]
    [InlineData(403, "AccessDenied", false)]
    [InlineData(403, "InvalidAccessKeyId", false)]
    [InlineData(507, "InsufficientStorage", true)]
    public async Task Only_a_temporary_error_causes_pauses(int status, string code, bool causesPauses)
    {
        PauseLog pauses = new();
        Break(_ => pauses.Seconds.Count == 0 ? new S3Fault(status, code) : null);

        Exception? error = await Record.ExceptionAsync(() => DownloadAsync(OpenForCommand(pauses)));

        Assert.Equal((causesPauses, causesPauses), (error is null, pauses.Seconds.Count > 0));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_replaced_file_causes_no_pause()
    {
        PauseLog pauses = new();
        Break(number =>
        {
            _server.Files[FilePath] = number == 1 ? _content : new byte[9000];
            return number == 1 ? new S3Fault { SentBytes = 1000 } : null;
        });

        await Assert.ThrowsAsync<IOException>(() => DownloadAsync(OpenForCommand(pauses)));
        Assert.Empty(pauses.Seconds);
        Assert.Empty(pauses.Remarks.ToString());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_refused_connection_causes_a_pause()
    {
        // A bound socket that does not listen refuses connections.
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var settings = new S3Settings(new Uri($"http://{closed.LocalEndPoint}"), null);

        IOException error = await Assert.ThrowsAsync<IOException>(() => DownloadAsync(BackupPlaces.Open("s3://bucket/f", settings)));

        Assert.Equal(S3Trouble.Outage, S3Calls.TroubleOf(error));
    }

    [Fact]
    public async Task An_empty_object_is_an_empty_file()
    {
        _server.Files[FilePath] = [];
        Assert.Empty(await DownloadAsync());
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("POST /bucket/f/a.db?uploads", 5)]
    [InlineData("PUT /bucket/f/a.db?partNumber", 5)]
    [InlineData("POST /bucket/f/a.db?uploadId", 15)]
    public async Task The_deadline_of_an_upload_includes_the_answer(string request, int minutes)
    {
        TaskCompletionSource asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _server.Fault = line => line.StartsWith(request, StringComparison.Ordinal)
            ? new S3Fault { Body = "  ", SentBytes = 1, Stall = asked }
            : null;
        var upload = Task.Run(UploadAsync, Cancellation);
        await asked.Task.Soon();

        Expire(TimeSpan.FromMinutes(minutes));

        IOException error = await Assert.ThrowsAsync<IOException>(() => upload.Soon());
        Assert.Contains("does not answer in time", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Each_part_of_an_upload_uses_the_present_credentials()
    {
        S3Environment.GiveKeys("EXPIRING");
        _server.Fault = line =>
        {
            // The store accepts the old credentials only for the first request.
            S3Environment.GiveKeys();
            _server.Uploads.TryAdd("first", new UnfinishedFile(FilePath, []));
            return Interlocked.Increment(ref _requestCount) == 1 ? new S3Fault { Body = "<R><UploadId>first</UploadId></R>" } : null;
        };
        await UploadAsync().Soon();
        Assert.Equal(LargeBytes, _server.Files[FilePath].Length);
    }

    [Fact]
    public async Task A_redirect_to_another_host_is_an_error()
    {
        _server.Fault = _ => new S3Fault(307, "TemporaryRedirect") { Location = $"{_server.Url}/elsewhere" };
        IOException error = await Assert.ThrowsAsync<IOException>(() => _place.ListAsync(Cancellation).Soon());
        Assert.Contains("redirects to another host", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_upload_of_a_client_has_a_timeout_and_a_download_keeps_its_own()
    {
        await using Stream download = await _place.OpenAsync("a.db", Cancellation);
        Assert.Same(download, TimedUpload.Limit(download, _time));

        Stream silent = new System.IO.Pipelines.Pipe().Reader.AsStream();
        Task<int> read = TimedUpload.Limit(silent, _time).ReadAsync(new byte[1], Cancellation).AsTask();
        Expire(TimeSpan.FromMinutes(1));
        await Assert.ThrowsAsync<IOException>(() => read.Soon());
    }

    /// <summary>Moves the clock to a deadline, and checks that none has passed before.</summary>
    private void Expire(TimeSpan deadline)
    {
        _time.Advance(deadline - Second);
        Assert.Equal(0, _time.Fired);
        _time.Advance(Second);
    }

    /// <param name="faultOf">Gets the number of the request, from 1 on.</param>
    private void Break(Func<int, S3Fault?> faultOf) => _server.Fault = _ => faultOf(Interlocked.Increment(ref _requestCount));

    private Task UploadAsync() =>
        _place.SaveAsync("a.db", new ReadOnlyMemory<byte>[] { new byte[LargeBytes] }.ToAsyncEnumerable(), check: null, Cancellation);

    private IBackupPlace OpenForCommand(PauseLog pauses) =>
        BackupPlaces.Open("s3://bucket/f", new S3Settings(new Uri(_server.Url), null) { Time = pauses }).WithPauses(pauses.Remarks.WriteLine);

    private Task<byte[]> DownloadAsync() => DownloadAsync(_place);

    private static async Task<byte[]> DownloadAsync(IBackupPlace place)
    {
        await using Stream stored = await place.OpenAsync("a.db", Cancellation).Soon();
        using MemoryStream all = new();
        await stored.CopyToAsync(all, Cancellation).Soon();
        return all.ToArray();
    }

    /// <summary>Records each pause, and ends it at once. Deadlines are longer than any pause, and keep their time.</summary>
    private sealed class PauseLog : TimeProvider
    {
        public List<double> Seconds { get; } = [];

        public StringWriter Remarks { get; } = new();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            bool isPause = dueTime < S3Deadlines.Request;
            if (isPause)
            {
                Seconds.Add(dueTime.TotalSeconds);
            }

            return base.CreateTimer(callback, state, isPause ? TimeSpan.Zero : dueTime, period);
        }
    }
}
