namespace WebEtcd.Client;

/// <summary>A call that failed.</summary>
public class EtcdException : Exception
{
    /// <summary>Creates an exception.</summary>
    /// <param name="kind">The kind of error.</param>
    /// <param name="message">A description of the error.</param>
    /// <param name="inner">The exception that caused this exception.</param>
    public EtcdException(EtcdErrorKind kind, string message, Exception? inner = null)
        : base(message, inner)
        => Kind = kind;

    /// <summary>The kind of error.</summary>
    public EtcdErrorKind Kind { get; }

    /// <summary>True if the call was a write whose response was lost, so that it may have been carried out. Read the key before you write again.</summary>
    public bool MayHaveHappened { get; init; }

    /// <summary>True if the same call may succeed later.</summary>
    public bool IsTransient => Kind is EtcdErrorKind.Unavailable or EtcdErrorKind.Timeout;
}

/// <summary>The kinds of errors.</summary>
public enum EtcdErrorKind
{
    /// <summary>Any other error; the message describes it.</summary>
    Other,

    /// <summary>No member could be reached, or none could process the call.</summary>
    Unavailable,

    /// <summary>There was no answer within <see cref="EtcdClientOptions.CallTimeout"/>.</summary>
    Timeout,

    /// <summary>The user name or password is wrong, or missing.</summary>
    Unauthenticated,

    /// <summary>The user lacks the permission.</summary>
    PermissionDenied,

    /// <summary>The server rejected the request as invalid.</summary>
    InvalidRequest,

    /// <summary>The requested revision has been compacted.</summary>
    Compacted,

    /// <summary>The lease has expired or was revoked, and its keys are gone.</summary>
    LeaseLost,

    /// <summary>The store has reached its quota and rejects writes.</summary>
    NoSpace,
}

/// <summary>The requested revision has been compacted, was lost in a restore, or is too large for a watch. The message says which.</summary>
public sealed class EtcdCompactedException : EtcdException
{
    /// <summary>Creates an exception.</summary>
    /// <param name="oldestRevision">The oldest revision that can still be read; 0 if it is unknown.</param>
    /// <param name="inner">The exception that caused this exception.</param>
    public EtcdCompactedException(long oldestRevision, Exception? inner = null)
        : base(EtcdErrorKind.Compacted, oldestRevision > 0 ? $"the requested revision is compacted; the oldest readable revision is {oldestRevision}" : "the requested revision is compacted", inner)
        => OldestRevision = oldestRevision;

    /// <summary>For a watch that the server ended as if by a compaction, but for another reason.</summary>
    internal EtcdCompactedException(string reason, long nextRevision)
        : base(EtcdErrorKind.Compacted, $"{reason}; the watch can continue at revision {nextRevision}")
        => OldestRevision = nextRevision;

    /// <summary>The oldest revision that can still be read, or at which the watch can continue; 0 if it is unknown.</summary>
    public long OldestRevision { get; }
}
