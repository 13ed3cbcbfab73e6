using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using Grpc.Core;
using Grpc.Net.Client;
using WebEtcd.Cli;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using StatusCode = Grpc.Core.StatusCode;

namespace WebEtcd.Node.Standby;

/// <summary>
/// Calls the members of the source: all calls go to one member until it fails, then to the next. Signs in if the source has users, and again when its token has ended.
/// Thread-safe.
/// </summary>
internal sealed class SourceConnection(FollowOptions options) : IDisposable
{
    /// <summary>The time for a call, beside the time for connecting.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);
    private static readonly string[] EndedTokenTexts = ["invalid auth token", "revision of auth store is old", "user name is empty"];

    // The member has not executed the call. Another member may.
    private static readonly string[] NotExecutedTexts = ["no leader", "rpc not supported for learner", "too many requests"];

    private static readonly Metadata.Entry Replication = new(StandbyGuard.ReplicationHeader, "true");

    private readonly Lock _lock = new();
    private SourceChannels? _channels;
    private int _current;
    private volatile string? _token;
    private bool _isDisposed;

    /// <summary>The endpoints, for messages.</summary>
    public string Name { get; } = string.Join(',', UrlText.Of(options.Endpoints));

    public bool IsConsole => options.IsConsole;

    /// <summary>Makes a call.</summary>
    /// <param name="isRepeatable">Whether to repeat the call on another member although the first one may have executed it.</param>
    /// <exception cref="FollowSourceException">No member answered, or the source refused the call.</exception>
    public Task<TResponse> CallAsync<TRequest, TResponse>(Method<TRequest, TResponse> method, TRequest request, CancellationToken cancellation, bool isRepeatable = true)
        where TRequest : class
        where TResponse : class =>
        RunAsync((member, headers) => member.AsyncUnaryCall(method, null, headers, request).ResponseAsync, cancellation, isRepeatable);

    /// <summary>Runs calls that belong together on one member.</summary>
    /// <param name="timeout">The time for one attempt; null for the usual time, five seconds by default.</param>
    /// <exception cref="FollowSourceException">As <see cref="CallAsync"/>.</exception>
    public async Task<T> RunAsync<T>(Func<CallInvoker, CallOptions, Task<T>> run, CancellationToken cancellation, bool isRepeatable = true, TimeSpan? timeout = null)
    {
        bool hasRenewedToken = false;
        FollowSourceException? reported = null;
        for (int attempt = 1; ; attempt++)
        {
            SourceMember member = GetMember();
            string? token = null;
            using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            timeLimit.CancelAfter(timeout ?? (options.ConnectTimeout + AnswerTimeout));
            try
            {
                token = await GetTokenAsync(member, timeLimit.Token);
                return await run(member.Calls, CreateOptions(token, timeLimit.Token));
            }
            catch (Exception error) when (IsFault(error))
            {
                cancellation.ThrowIfCancellationRequested();
                RpcException fault = ToRpcException(error);
                FollowSourceException failure = CreateException(fault, member.Address);

                // A source that has just enabled authentication takes a call without a token for one of the client certificate's user.
                bool needsToken = token is "" && failure is SourceRefusalException { IsAccessDenied: true };
                if (options.User is not null && !hasRenewedToken && (needsToken || Mentions(fault, EndedTokenTexts)))
                {
                    hasRenewedToken = true;
                    Interlocked.CompareExchange(ref _token, null, token);
                    attempt--;
                    continue;
                }

                if (failure is SourceRefusalException)
                {
                    throw failure;
                }

                // A refused connection is reported only if all members refuse: callers conclude from it that the source was stopped.
                reported = failure.IsConnectionRefused ? reported ?? failure : failure;
                SwitchFrom(member);
                if (attempt >= options.Endpoints.Count || (!isRepeatable && !IsNotExecuted(fault)))
                {
                    throw reported;
                }
            }
        }
    }

    /// <summary>Opens a stream to the current member. It ends if the member loses its leader.</summary>
    /// <exception cref="FollowSourceException">The member does not answer, or refuses the user.</exception>
    public async Task<SourceStream<TCall>> OpenAsync<TCall>(Func<CallInvoker, CallOptions, TCall> open, CancellationToken cancellation)
        where TCall : IDisposable
    {
        // A call of its own first: it finds a member that answers, and renews an ended token, which a stream reports in many different ways.
        string? token = await RunAsync(
            static async (calls, first) =>
            {
                await calls.AsyncUnaryCall(SourceMethods.Range, null, first, EtcdSource.SmallRead);
                return first.Headers?.GetValue("token");
            },
            cancellation);
        SourceMember member = GetMember();
        CallOptions call = CreateOptions(token, cancellation);
        call.Headers!.Add("hasleader", "true");
        return new SourceStream<TCall>(open(member.Calls, call), member, this);
    }

    /// <summary>Reads a page of the current member over HTTP; null if it does not serve that page.</summary>
    /// <exception cref="FollowSourceException">No member answered.</exception>
    public Task<string?> FindPageAsync(string path, CancellationToken cancellation) => RunAsync(
        async (_, call) =>
        {
            // The member has then applied all changes from before this call, and the token is valid.
            SourceMember member = GetMember();
            await member.Calls.AsyncUnaryCall(SourceMethods.Range, null, call, EtcdSource.SmallRead);
            using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(member.Http.BaseAddress!, path));
            request.Headers.Authorization = call.Headers?.GetValue("token") is { } token ? new("Bearer", token) : null;
            try
            {
                using HttpResponseMessage response = await member.Http.SendAsync(request, call.CancellationToken);
                return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync(call.CancellationToken) : null;
            }
            catch (HttpRequestException)
            {
                // The port serves only gRPC.
                return null;
            }
        },
        cancellation);

    /// <summary>Moves to the next member after a failure. Signs in again, and reads renewed certificates.</summary>
    public void SwitchFrom(SourceMember failed)
    {
        // A token names an index of the source's log. A restored etcd waits for that index, and never says that the token is invalid.
        _token = null;
        SourceChannels? outdated = null;
        lock (_lock)
        {
            if (_channels?.Members[_current] == failed)
            {
                // A console appends the members that it finds.
                int count = options.Endpoints.Count;
                _current = (_current + 1) % count;
                if (count != _channels.Members.Count || _channels.HasOutdatedFiles())
                {
                    (outdated, _channels) = (_channels, null);
                }
            }
        }

        outdated?.Dispose();
    }

    /// <summary>Converts an error of a call or stream. The message names the member and the reason.</summary>
    public FollowSourceException CreateException(Exception error, Uri member)
    {
        RpcException fault = ToRpcException(error);
        Exception? cause = fault.Status.DebugException;
        while (cause?.InnerException is { } inner)
        {
            cause = inner;
        }

        bool isMemberFault = fault.StatusCode is StatusCode.Unavailable or StatusCode.Cancelled or StatusCode.DeadlineExceeded || cause is HttpRequestException or IOException or AuthenticationException || IsNotExecuted(fault);
        string reason = fault.StatusCode == StatusCode.Cancelled && cause is null or OperationCanceledException ? "no answer in time" : cause?.Message ?? fault.Status.Detail;
        string hint = CertificateRefusalHandler.FindHint(fault.Status.DebugException)
            ?? SourceHints.For(member, reason, cause, options.IsConsole);
        if (cause is ObjectDisposedException && hint.Length > 0)
        {
            // The runtime's message names only its own class.
            reason = "it has closed the connection";
        }

        string text = $"{UrlText.NameOf(member)}: {(hint.Length == 0 ? reason : $"{reason.TrimEnd('.')}. {hint}")}";
        return isMemberFault
            ? new FollowSourceException(text, error)
            : new SourceRefusalException(text, new EtcdError((Shared.Errors.StatusCode)fault.StatusCode, fault.Status.Detail), error);
    }

    /// <summary>Returns the options of a call without the mark of replication.</summary>
    public static CallOptions AsClient(CallOptions call) => call.WithHeaders([.. call.Headers!.Where(static header => header != Replication)]);

    public static bool IsFault(Exception error) => error is RpcException or OperationCanceledException or IOException or HttpRequestException or CryptographicException or UnauthorizedAccessException or InvalidOperationException;

    public void Dispose()
    {
        SourceChannels? channels;
        lock (_lock)
        {
            _isDisposed = true;
            (channels, _channels) = (_channels, null);
        }

        channels?.Dispose();
    }

    private static RpcException ToRpcException(Exception error) => error switch
    {
        RpcException fault => fault,
        OperationCanceledException => new RpcException(new Status(StatusCode.Cancelled, "")),
        _ => new RpcException(new Status(StatusCode.Unavailable, error.Message, error)),
    };

    private static bool Mentions(RpcException fault, string[] texts) => texts.Any(text => fault.Status.Detail.Contains(text, StringComparison.Ordinal));

    private static bool IsNotExecuted(RpcException fault)
    {
        for (Exception? cause = fault.Status.DebugException; cause is not null; cause = cause.InnerException)
        {
            if (cause is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError })
            {
                return true;
            }
        }

        return Mentions(fault, NotExecutedTexts);
    }

    private static CallOptions CreateOptions(string? token, CancellationToken cancellation)
    {
        Metadata headers = [Replication];
        if (!string.IsNullOrEmpty(token))
        {
            headers.Add("token", token);
        }

        return new CallOptions(headers, cancellationToken: cancellation);
    }

    private SourceMember GetMember()
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            try
            {
                return (_channels ??= SourceChannels.Open(options)).Members[_current];
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
            {
                throw new FollowSourceException($"cannot read the certificates for the source: {error.Message}", error);
            }
        }
    }

    /// <summary>Returns the token; null without a user, empty if the source has authentication disabled.</summary>
    private async ValueTask<string?> GetTokenAsync(SourceMember member, CancellationToken cancellation)
    {
        string? token = _token;
        if (options.User is not { } user || token is not null)
        {
            return token;
        }

        AuthenticateRequest request = new() { Name = user, Password = options.ReadPassword() };
        try
        {
            token = (await member.Calls.AsyncUnaryCall(SourceMethods.Authenticate, null, new CallOptions(cancellationToken: cancellation), request)).Token;
        }
        catch (RpcException error) when (error.Status.Detail.Contains("authentication is not enabled", StringComparison.Ordinal))
        {
            token = "";
        }

        _token = token;
        return token;
    }
}

/// <summary>A member of the source.</summary>
internal sealed record SourceMember(Uri Address, CallInvoker Calls, HttpClient Http);

/// <summary>An open stream, and the member that serves it.</summary>
internal sealed class SourceStream<TCall>(TCall call, SourceMember member, SourceConnection connection) : IDisposable
    where TCall : IDisposable
{
    public TCall Call { get; } = call;

    public SourceMember Member { get; } = member;

    /// <exception cref="FollowSourceException">The stream broke. The next call goes to another member.</exception>
    public async Task WriteAsync<T>(IClientStreamWriter<T> writer, T message, CancellationToken cancellation)
    {
        try
        {
            await writer.WriteAsync(message, cancellation);
        }
        catch (Exception error) when (SourceConnection.IsFault(error))
        {
            throw OnFault(error, cancellation);
        }
    }

    /// <summary>Reads the next message; null at the end.</summary>
    /// <exception cref="FollowSourceException">The stream broke. The next call goes to another member.</exception>
    public async ValueTask<T?> ReadAsync<T>(IAsyncStreamReader<T> reader, CancellationToken cancellation)
        where T : class
    {
        try
        {
            return await reader.MoveNext(cancellation) ? reader.Current : null;
        }
        catch (Exception error) when (SourceConnection.IsFault(error))
        {
            throw OnFault(error, cancellation);
        }
    }

    public void Dispose() => Call.Dispose();

    private FollowSourceException OnFault(Exception error, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        connection.SwitchFrom(Member);
        return connection.CreateException(error, Member.Address);
    }
}

/// <summary>Connections to all members of the source, with the certificates that the files had when it was created.</summary>
internal sealed class SourceChannels : IDisposable
{
    private const int MaxPageBytes = 16 << 20;

    // etcd closes connections that send pings more often than every 5 s.
    private static readonly TimeSpan PingDelay = TimeSpan.FromSeconds(7);
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(3);

    private readonly List<GrpcChannel> _channels = [];
    private readonly string[] _files;
    private readonly string _fileContents;

    private SourceChannels(FollowOptions options, ClientTls tls)
    {
        _files = [.. new[] { options.TrustedCaFile, options.CertFile, options.KeyFile }.OfType<string>()];
        _fileContents = ReadFiles();
        Members = [.. options.Endpoints.Select(endpoint => Connect(endpoint, options, tls.Read()))];
    }

    public IReadOnlyList<SourceMember> Members { get; }

    /// <summary>Each member has its own handler, since a handler for a unix socket reaches no other address.</summary>
    private SourceMember Connect(Uri endpoint, FollowOptions options, SslClientAuthenticationOptions tls)
    {
        SocketsHttpHandler handler = new()
        {
            ConnectTimeout = options.ConnectTimeout,
            EnableMultipleHttp2Connections = true,
            KeepAlivePingDelay = PingDelay,
            KeepAlivePingTimeout = PingTimeout,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            AutomaticDecompression = DecompressionMethods.None,
            UseProxy = false,
            SslOptions = tls,
        };
        var hinting = new CertificateRefusalHandler(handler, options.CertFile, SourceHints.CertificateStep(options.IsConsole));
        HttpMessageHandler calls = options.IsConsole ? new ConsoleCallFilter(hinting, options.ForwardsWrites) : hinting;
        Uri address = handler.ConnectTo(endpoint);
        var http = new HttpClient(calls) { BaseAddress = address, Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = MaxPageBytes };

        // With an HttpClient instead of a handler, a channel does no load balancing of its own. A revision can exceed 4 MiB.
        GrpcChannelOptions channelOptions = new() { HttpClient = http, MaxReceiveMessageSize = null, MaxSendMessageSize = null };
        var channel = GrpcChannel.ForAddress(address, channelOptions);
        _channels.Add(channel);
        return new SourceMember(endpoint, channel.CreateCallInvoker(), http);
    }

    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="CryptographicException">A file holds no certificate or key.</exception>
    public static SourceChannels Open(FollowOptions options)
    {
        var tls = new ClientTls(options.TrustedCaFile, options.CertFile, options.KeyFile) { SkipsVerification = options.SkipsVerification };
        return new SourceChannels(options, tls);
    }

    /// <summary>Whether a certificate or key has been renewed.</summary>
    public bool HasOutdatedFiles()
    {
        try
        {
            return _files.Length > 0 && ReadFiles() != _fileContents;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A file is being replaced.
            return false;
        }
    }

    public void Dispose()
    {
        foreach (GrpcChannel channel in _channels)
        {
            channel.Dispose();
        }

        foreach (SourceMember member in Members)
        {
            member.Http.Dispose();
        }
    }

    private string ReadFiles() => string.Concat(_files.Select(File.ReadAllText));
}
