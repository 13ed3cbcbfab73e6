using System.Diagnostics.CodeAnalysis;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace WebEtcd.Client.Calls;

/// <summary>
/// Makes calls, and retries them on other members. A call that may have been carried out is retried only if a second execution changes nothing more.
/// </summary>
internal sealed class CallRunner : IDisposable
{
    private readonly TokenKeeper _tokens;
    private readonly TimeSpan _timeout;
    private readonly CancellationTokenSource _disposed = new();
    private int _isDisposed;
    private int _isClusterUnreachable;

    public CallRunner(EtcdClientOptions options)
    {
        _timeout = options.CallTimeout > TimeSpan.Zero ? options.CallTimeout : throw new ArgumentException("CallTimeout must be longer than zero");
        _tokens = new TokenKeeper(options);
        Endpoints = new EndpointList(options);
        Log = options.LoggerFactory?.CreateLogger("WebEtcd.Client") ?? NullLogger.Instance;
        Disposed = _disposed.Token;
        Chooser = new MemberChooser(Endpoints.All, new MemberProbe(_tokens).ServesAsync, Log, Disposed);
    }

    public EndpointList Endpoints { get; }

    public MemberChooser Chooser { get; }

    public ILogger Log { get; }

    /// <summary>Canceled when the client is disposed.</summary>
    public CancellationToken Disposed { get; }

    /// <summary>Makes a call that can be retried at any time.</summary>
    public Task<T> ReadAsync<T>(string name, Func<Endpoint, CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancellationToken)
        => RunAsync(Operation.Repeatable(name), (endpoint, options) => call(endpoint, options).ResponseAsync, cancellationToken);

    /// <summary>Makes a call that must not be carried out twice.</summary>
    public Task<T> WriteAsync<T>(string name, Func<Endpoint, CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancellationToken)
        => RunAsync(Operation.Once(name), (endpoint, options) => call(endpoint, options).ResponseAsync, cancellationToken);

    /// <summary>Retries a call until there is a response, a final error, or no time left.</summary>
    /// <param name="timeout">The time limit; <see cref="EtcdClientOptions.CallTimeout"/> by default.</param>
    /// <param name="member">The only member to call, without retries; null to call any member, with retries.</param>
    public async Task<T> RunAsync<T>(Operation operation, Func<Endpoint, CallOptions, Task<T>> call, CancellationToken cancellationToken, TimeSpan? timeout = null, Endpoint? member = null)
    {
        ObjectDisposedException.ThrowIf(_disposed.IsCancellationRequested, typeof(EtcdClient));
        cancellationToken.ThrowIfCancellationRequested();
        using ClientTelemetry telemetry = new(operation);
        try
        {
            return await RetryAsync(operation, call, timeout ?? _timeout, member, telemetry, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            telemetry.SetError(error);
            throw;
        }
    }

    /// <summary>Options of a stream: no deadline, and the header that makes a member end the stream when it has lost its leader.</summary>
    public async Task<(CallOptions Options, string? Token)> CreateStreamOptionsAsync(Endpoint endpoint, CancellationToken cancellationToken)
    {
        string? token = await _tokens.GetAsync(endpoint, cancellationToken).ConfigureAwait(false);
        return (new CallOptions(CallHeaders.Create(token, needsLeader: true), cancellationToken: cancellationToken), token);
    }

    /// <summary>Records a response. The first response after an outage is logged.</summary>
    public void RecordResponse(Endpoint endpoint)
    {
        if (Volatile.Read(ref _isClusterUnreachable) != 0 && Interlocked.Exchange(ref _isClusterUnreachable, 0) != 0)
        {
            Log.AnswersAgain(endpoint.Address.Authority);
        }
    }

    /// <summary>Discards a token that a member rejected.</summary>
    public void ForgetToken(string? token) => _tokens.Forget(token);

    /// <summary>Moves to the next member after a failure, and waits if all members have failed.</summary>
    public async Task SwitchMemberAsync(Endpoint failed, RpcException? fault, Backoff backoff, CancellationToken cancellationToken)
    {
        Chooser.RecordFailure(failed);
        string reason = fault is null ? "canceled" : CallFaults.Reason(fault);
        Log.NoAnswer(failed.Address.Authority, reason);
        Task wait = backoff.WaitAsync(cancellationToken);
        if (backoff.HasTriedAllMembers && Interlocked.Exchange(ref _isClusterUnreachable, 1) == 0)
        {
            Log.NoMemberAnswers(failed.Address.Authority, reason);
        }

        try
        {
            await wait.ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The next attempt turns the timeout or the cancellation into an exception.
        }
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
        {
            return;
        }

        _disposed.Cancel();
        Endpoints.Dispose();
        _disposed.Dispose();
    }

    private async Task<T> RetryAsync<T>(
        Operation operation, Func<Endpoint, CallOptions, Task<T>> call, TimeSpan timeout, Endpoint? member, ClientTelemetry telemetry, CancellationToken cancellationToken)
    {
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Disposed);
        timeLimit.CancelAfter(timeout);
        Backoff backoff = new(Endpoints.Count);
        RpcException? lastError = null;
        bool hasRenewedToken = false;
        int untrustedCount = 0;
        while (true)
        {
            if (member is null && !operation.IsRepeatable)
            {
                await Chooser.CheckIfUntriedAsync().WaitAsync(timeLimit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            Endpoint endpoint = member ?? Chooser.Current;
            telemetry.SetMember(endpoint);
            Attempt attempt = new(operation, endpoint, mayMove: member is null);
            try
            {
                return await SendAsync(attempt, call, timeLimit.Token).ConfigureAwait(false);
            }
            catch (Exception error) when (CallFaults.IsFault(error))
            {
                var fault = CallFaults.ToRpcException(error);
                CallFault kind = fault is null ? CallFault.MaybeExecuted : CallFaults.Classify(fault);
                bool mayHaveHappened = kind == CallFault.MaybeExecuted && attempt.Write is { HasStartedSending: true };
                if (kind != CallFault.Final && timeLimit.IsCancellationRequested)
                {
                    throw CreateAbortException(attempt, lastError ?? fault, mayHaveHappened, timeout, cancellationToken);
                }

                switch (kind)
                {
                    case CallFault.StaleToken when _tokens.HasUser && !hasRenewedToken:
                        hasRenewedToken = true;
                        _tokens.Forget(attempt.Token);
                        continue;
                    case not CallFault.Final when member is not null && fault is not null:
                        throw CallFaults.ToException(fault, endpoint.Address);
                    case CallFault.MaybeExecuted when !mayHaveHappened && attempt.Left.IsCancellationRequested:
                        telemetry.CountRetry();
                        continue;
                    case CallFault.Untrusted when ++untrustedCount < Endpoints.Count:
                    case CallFault.NotExecuted:
                    case CallFault.MaybeExecuted when !mayHaveHappened:
                        lastError = fault ?? lastError;
                        telemetry.CountRetry();
                        await SwitchMemberAsync(endpoint, fault, backoff, timeLimit.Token).ConfigureAwait(false);
                        continue;
                    case CallFault.MaybeExecuted:
                        Chooser.RecordFailure(endpoint);
                        throw new EtcdException(EtcdErrorKind.Unavailable, $"{(fault is null ? "canceled" : CallFaults.Reason(fault))} ({endpoint.Address.Authority}); the write may have happened", error) { MayHaveHappened = true };
                    default:
                        throw CallFaults.ToException(fault!, endpoint.Address);
                }
            }
        }
    }

    private async Task<T> SendAsync<T>(Attempt attempt, Func<Endpoint, CallOptions, Task<T>> call, CancellationToken timeLimit)
    {
        timeLimit.ThrowIfCancellationRequested();
        Endpoint endpoint = attempt.Endpoint;
        using IDisposable? checks = attempt.MayMove ? Chooser.CheckWhileWaiting(endpoint, MemberChooser.SlowCall) : null;
        using var untilLeft = CancellationTokenSource.CreateLinkedTokenSource(timeLimit, attempt.Left);
        attempt.Token = await _tokens.GetAsync(endpoint, untilLeft.Token).ConfigureAwait(false);
        untilLeft.Token.ThrowIfCancellationRequested();
        attempt.Write?.Start();
        // A write keeps waiting for a member that the client has left, because only that member can tell its result.
        CancellationToken end = attempt.Write is null ? untilLeft.Token : timeLimit;
        T answer = await call(endpoint, new CallOptions(CallHeaders.Create(attempt.Token, attempt.NeedsLeader), cancellationToken: end)).ConfigureAwait(false);
        RecordResponse(endpoint);
        if (attempt.NeedsLeader)
        {
            Chooser.RecordService(endpoint);
        }

        return answer;
    }

    private Exception CreateAbortException(Attempt attempt, RpcException? lastError, bool mayHaveHappened, TimeSpan timeout, CancellationToken callerToken)
    {
        Endpoint endpoint = attempt.Endpoint;
        if (callerToken.IsCancellationRequested)
        {
            // A program may cancel all its calls before they count as slow.
            _ = attempt.MayMove ? Chooser.CheckAsync(endpoint, MemberChooser.SlowCall) : null;
            EtcdException cause = IsSilence(lastError)
                ? new EtcdException(EtcdErrorKind.Timeout, $"{endpoint.Address.Authority} has not answered") { MayHaveHappened = mayHaveHappened }
                : new EtcdException(EtcdErrorKind.Unavailable, CallFaults.Reason(lastError), lastError) { MayHaveHappened = mayHaveHappened };
            return new OperationCanceledException("The operation was canceled.", cause, callerToken);
        }

        if (Disposed.IsCancellationRequested)
        {
            return new ObjectDisposedException(nameof(EtcdClient));
        }

        Chooser.RecordFailure(endpoint);
        string writeWarning = mayHaveHappened ? "; the write may have happened" : "";
        return IsSilence(lastError)
            ? new EtcdException(EtcdErrorKind.Timeout, $"{endpoint.Address.Authority} did not answer within {timeout.TotalSeconds:0.###} s{writeWarning}", lastError) { MayHaveHappened = mayHaveHappened }
            : new EtcdException(EtcdErrorKind.Unavailable, $"no endpoint answered within {timeout.TotalSeconds:0.###} s; the last error: {CallFaults.Reason(lastError)} ({endpoint.Address.Authority}){writeWarning}", lastError) { MayHaveHappened = mayHaveHappened };
    }

    private static bool IsSilence([NotNullWhen(false)] RpcException? lastError)
        => lastError is null || CallFaults.Classify(lastError) == CallFault.MaybeExecuted && lastError.StatusCode == StatusCode.Cancelled;

    /// <summary>One try of a call at one member.</summary>
    /// <param name="mayMove">False if the program has named the member.</param>
    private sealed class Attempt(Operation operation, Endpoint endpoint, bool mayMove)
    {
        public Endpoint Endpoint { get; } = endpoint;

        public bool MayMove { get; } = mayMove;

        public bool NeedsLeader { get; } = mayMove && operation.NeedsLeader;

        public CancellationToken Left { get; } = mayMove ? endpoint.Left : default;

        /// <summary>Null for a repeatable call.</summary>
        public SendRecord? Write { get; } = operation.IsRepeatable ? null : new SendRecord();

        public string? Token { get; set; }
    }
}

/// <param name="Name">The RPC's name in etcd's API, for traces and metrics.</param>
/// <param name="IsRepeatable">Whether the call can be retried, because a second execution changes nothing more.</param>
/// <param name="IsTraced">Whether the call gets a span. Periodic calls of the client itself get none.</param>
/// <param name="NeedsLeader">Whether a member without a leader must refuse the call.</param>
internal readonly record struct Operation(string Name, bool IsRepeatable, bool IsTraced = true, bool NeedsLeader = true)
{
    /// <summary>A read that must also work in a cluster without a quorum.</summary>
    public static Operation Local(string name) => new(name, true, NeedsLeader: false);

    public static Operation Repeatable(string name) => new(name, true);

    public static Operation Once(string name) => new(name, false);
}
