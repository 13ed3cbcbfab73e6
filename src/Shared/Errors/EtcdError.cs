namespace WebEtcd.Shared.Errors;

/// <summary>An expected failure with etcd's code and text. Each API converts it to its own form in one place.</summary>
/// <param name="Message">The exact text, because clients compare it.</param>
public sealed record EtcdError(StatusCode Code, string Message)
{
    /// <summary>The cause and the next step, for the caller only: it may name keys, so it is never logged. Null for most errors.</summary>
    public string? Detail { get; init; }

    /// <summary>Whether the request was certainly not applied. After other errors, such as a timeout, it may still take effect.</summary>
    public bool IsRejection => Code is StatusCode.InvalidArgument or StatusCode.PermissionDenied or StatusCode.Unauthenticated
        or StatusCode.FailedPrecondition or StatusCode.ResourceExhausted or StatusCode.NotFound or StatusCode.OutOfRange;
}

/// <summary>Thrown by services for an expected failure.</summary>
public sealed class EtcdException(EtcdError error) : Exception(error.Message)
{
    public EtcdError Error { get; } = error;

    /// <summary>True if a call to another member has found no connection, and so cannot have had an effect there.</summary>
    public bool IsUnsent { get; init; }

    public EtcdException(StatusCode code, string message)
        : this(new EtcdError(code, message))
    {
    }
}

/// <summary>The status codes of gRPC, with their numbers.</summary>
public enum StatusCode
{
    Ok = 0,
    Canceled = 1,
    Unknown = 2,
    InvalidArgument = 3,
    DeadlineExceeded = 4,
    NotFound = 5,
    AlreadyExists = 6,
    PermissionDenied = 7,
    ResourceExhausted = 8,
    FailedPrecondition = 9,
    Aborted = 10,
    OutOfRange = 11,
    Unimplemented = 12,
    Internal = 13,
    Unavailable = 14,
    DataLoss = 15,
    Unauthenticated = 16,
}
