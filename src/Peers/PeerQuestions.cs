using WebEtcd.Shared.Errors;

namespace WebEtcd.Peers;

/// <summary>The one way to ask another member. It decides what a timeout, an error and an unreadable answer mean.</summary>
internal static class PeerQuestions
{
    /// <summary>Calls a member and decodes its answer. No failure of the member or of the connection is thrown.</summary>
    /// <param name="read">Decodes the answer. It rejects one with an exception such as <see cref="FormatException"/>.</param>
    /// <param name="timeout">May be infinite: a call to a member that is gone ends with its connection.</param>
    /// <exception cref="OperationCanceledException">The caller has cancelled, which says nothing about the member.</exception>
    public static async Task<PeerAnswer<T>> AskAsync<T>(
        this IPeerTransport peers,
        ulong memberId,
        PeerMethod method,
        ReadOnlyMemory<byte> request,
        Func<ReadOnlySpan<byte>, T> read,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken cancellation)
        where T : class
    {
        using var timer = new CancellationTokenSource(timeout, time);
        using var timerOrCaller = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        ReadOnlyMemory<byte> response;
        try
        {
            response = await peers.CallAsync(memberId, method, request, timerOrCaller.Token);
        }
        catch (EtcdException refusal)
        {
            return new PeerAnswer<T>(refusal.Error) { IsUnsent = refusal.IsUnsent };
        }
        catch (OperationCanceledException error) when (!cancellation.IsCancellationRequested)
        {
            return new PeerAnswer<T>(new EtcdError(StatusCode.DeadlineExceeded, error.Message));
        }

        try
        {
            return new PeerAnswer<T>(read(response.Span));
        }
        catch (Exception error) when (IsMalformed(error))
        {
            return new PeerAnswer<T>(new EtcdError(StatusCode.Internal, error.Message)) { IsUnreadable = true };
        }
    }

    /// <summary>The failure of a call that has found no connection.</summary>
    public static EtcdException Unsent(bool isStopped) =>
        new(isStopped ? EtcdErrors.Stopped : EtcdErrors.TimeoutDueToConnectionLost) { IsUnsent = true };

    /// <summary>Protobuf and binary readers throw an <see cref="IOException"/>. Numbers and times out of range cause the others.</summary>
    private static bool IsMalformed(Exception error) => error is IOException or FormatException or ArgumentException or OverflowException;
}

/// <summary>
/// The answer of a member, or the error of the call. After an error, the member counts as silent.
/// </summary>
internal sealed class PeerAnswer<T>
    where T : class
{
    public PeerAnswer(T value) => Value = value;

    public PeerAnswer(EtcdError error) => Error = error;

    /// <summary>Null without an answer.</summary>
    public T? Value { get; }

    /// <summary>The error of the member or the connection, unchanged; or a timeout or an unreadable answer. Else null.</summary>
    public EtcdError? Error { get; }

    /// <summary>The member runs without the flag that the method belongs to.</summary>
    public bool LacksMethod => Error?.Code == StatusCode.Unimplemented;

    /// <summary>The member counts as silent, but it runs. This matters to a check that passes over members that are down.</summary>
    public bool IsUnreadable { get; init; }

    /// <inheritdoc cref="EtcdException.IsUnsent"/>
    public bool IsUnsent { get; init; }

    /// <exception cref="EtcdException">There is no answer.</exception>
    public T ValueOrThrow() => Value ?? throw new EtcdException(Error!);
}
