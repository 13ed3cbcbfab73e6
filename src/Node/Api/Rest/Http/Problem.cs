using Microsoft.AspNetCore.WebUtilities;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>An error, sent as <c>application/problem+json</c> (RFC 9457).</summary>
/// <param name="Status">HTTP status.</param>
/// <param name="Code">Stable word for programs, for example <c>key_not_found</c>.</param>
/// <param name="Detail">The cause and the next step, for people.</param>
internal sealed record Problem(int Status, string Code, string Detail)
{
    /// <summary>The revisions that a run has written before its error; null if it has written nothing, and for other calls.</summary>
    public (long First, long Last)? Revisions { get; init; }

    /// <summary>The ID of a run that has written or skipped keys.</summary>
    public string? Run { get; init; }

    /// <summary>The keys that have failed the condition of a run.</summary>
    public IEnumerable<RunKeyBody>? Keys { get; init; }
}

/// <summary>Ends a call with a <see cref="Problem"/> as the response.</summary>
internal sealed class ProblemException(Problem problem) : Exception(problem.Detail)
{
    public ProblemException(int status, string code, string detail)
        : this(new Problem(status, code, detail))
    {
    }

    public Problem Problem { get; } = problem;
}

/// <summary>Writes a problem as the response to a call.</summary>
internal static class ProblemResponse
{
    public const string ContentType = "application/problem+json";

    public static Task WriteAsync(HttpContext http, Problem problem)
    {
        if (problem.Status == StatusCodes.Status401Unauthorized)
        {
            // Never Basic: browsers would ask for a password, and then add it to requests that other sites cause.
            http.Response.Headers.WWWAuthenticate = "Bearer";
        }

        return JsonResponse.WriteAsync(http, BodyOf(problem), problem.Status, ContentType);
    }

    /// <summary>Writes the refusal of a request below <c>/api/v1</c>. Returns null for other paths.</summary>
    public static Task? TryWriteAsync(HttpContext http, Refusal refusal) =>
        http.Request.Path.StartsWithSegments(UndecodedPath.Root, StringComparison.Ordinal)
            ? WriteAsync(http, new Problem(refusal.Status, refusal.Code, refusal.Reason))
            : null;

    public static ProblemBody BodyOf(Problem problem) => new(
        ReasonPhrases.GetReasonPhrase(problem.Status),
        problem.Status,
        problem.Code,
        problem.Detail,
        problem.Revisions?.First,
        problem.Revisions?.Last,
        problem.Run,
        problem.Keys);
}

/// <summary>Converts errors of the services to problems.</summary>
internal static class ServiceProblems
{
    private const string Prefix = "etcdserver: ";

    public static Problem Of(EtcdError error)
    {
        if (error == EtcdErrors.UserEmpty)
        {
            return new Problem(401, "no_token", "Authentication is on. Send name and password (curl -u NAME), or a token in 'Authorization: Bearer TOKEN'.");
        }

        if (error == EtcdErrors.InvalidAuthToken)
        {
            const string Cause = "The token is invalid, revoked, expired, signed out, or from before a restore.";
            return new Problem(401, "bad_token", $"{Cause} Get a new one on the Access page, or at /api/v1/tokens.");
        }

        if (error == EtcdErrors.AuthOldRevision)
        {
            // Only a JWT stays outdated. With other credentials, the change came during the call.
            return new Problem(401, "bad_token", "Users or roles have changed. Try again; if the token is a JWT, sign in again first.");
        }

        if (error == EtcdErrors.AuthFailed)
        {
            return new Problem(401, "bad_password", "The name or the password is wrong. A token in place of the password may be revoked or expired.");
        }

        if (error == EtcdErrors.PermissionDenied)
        {
            return new Problem(403, "permission_denied", "The user has no role that allows this, or the token is limited to a folder or to reading.");
        }

        if (error == EtcdErrors.Compacted)
        {
            return new Problem(410, "compacted", "That revision has been compacted. Read the current state, and continue from its revision.");
        }

        if (error == EtcdErrors.FutureRevision)
        {
            return new Problem(400, "future_revision", "The store has not reached that revision yet.");
        }

        if (error.Message == EtcdErrors.RequestTooLarge.Message)
        {
            return new Problem(413, "too_large", error.Detail ?? "The request is larger than this server takes (--max-request-bytes).");
        }

        if (error.Message == EtcdErrors.NoSpace.Message)
        {
            const string Advice = $"The store has filled its quota, disk or memory. {SpaceAdvice.NoSpace}";
            return new Problem(507, "no_space", error.Detail ?? Advice);
        }

        if (LimitErrors.IsFull(error))
        {
            return new Problem(507, "folder_full", error.Detail ?? error.Message);
        }

        int status = HttpStatus.Of(error.Code);
        string text = error.Message.StartsWith(Prefix, StringComparison.Ordinal) ? error.Message[Prefix.Length..] : error.Message;
        return new Problem(status, Word(error.Code), error.Detail ?? text);
    }

    private static string Word(StatusCode code) => code switch
    {
        StatusCode.NotFound => "not_found",
        StatusCode.AlreadyExists => "exists",
        StatusCode.InvalidArgument or StatusCode.OutOfRange => "bad_request",
        StatusCode.FailedPrecondition => "not_possible",
        StatusCode.ResourceExhausted => "too_much",
        StatusCode.Unavailable => "unavailable",
        StatusCode.DeadlineExceeded => "timeout",
        StatusCode.Canceled => "canceled",
        StatusCode.Unauthenticated => "bad_token",
        StatusCode.PermissionDenied => "permission_denied",
        StatusCode.Unimplemented => "not_implemented",
        _ => "internal",
    };
}
