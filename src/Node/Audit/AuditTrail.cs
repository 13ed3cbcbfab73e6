using System.Collections.Frozen;
using System.Reflection;
using System.Runtime.CompilerServices;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.StateMachine.Txn;

namespace WebEtcd.Node.Audit;

/// <summary>
/// Runs calls and logs them. Changes, logins and administrative calls are always logged, and so is every call whose caller is rejected. Other reads are logged
/// only if that is configured. A change that had no effect counts as a read.
/// </summary>
internal sealed class AuditTrail(
    AuditLog log, Authorizer authorizer, AuthStore auth, EtcdStateMachine stateMachine, IRevisionStore revisions, TimeProvider time, AuditOptions options, bool keepsAddresses)
{
    /// <summary>Runs a call that changes something, or an administrative call.</summary>
    public async ValueTask<TResponse> ChangeAsync<TRequest, TResponse>(string method, TRequest request, CallContext context, Func<TRequest, CallContext, ValueTask<TResponse>> call)
        where TRequest : notnull
    {
        if (IsRead(request))
        {
            return await ReadAsync(method, request, context, call);
        }

        // Read the user and the number of keys before the call, because the call may delete the token or the lease.
        string user = UserOf(context);
        long leaseKeys = request is LeaseRevokeRequest revoke ? stateMachine.Leases.Lookup(revoke.ID, 0, withKeys: false)?.KeyCount ?? 0 : 0;
        TResponse response;
        try
        {
            response = await call(request, context);
        }
        catch (Exception failure)
        {
            Write(method, UserAfterCall(user, context), request, null, context, failure, leaseKeys);
            throw;
        }

        if (options.WithReads || HasChanged(response))
        {
            Write(method, UserAfterCall(user, context), request, response, context, null, leaseKeys);
        }

        return response;
    }

    public ValueTask<TResponse> ReadAsync<TRequest, TResponse>(string method, TRequest request, CallContext context, Func<TRequest, CallContext, ValueTask<TResponse>> call)
        where TRequest : notnull =>
        options.WithReads || authorizer.IsOn ? LogReadAsync(method, request, context, call) : call(request, context);

    public ValueTask<TResponse> ReadAsync<TResponse>(string method, CallContext context, Func<CallContext, ValueTask<TResponse>> call) =>
        ReadAsync(method, call, context, static (call, context) => call(context));

    /// <summary>Runs a read with a streamed response. The call is logged when the first part of the response arrives.</summary>
    public IAsyncEnumerable<TResponse> ReadStreamAsync<TRequest, TResponse>(string method, TRequest request, CallContext context, Func<TRequest, CallContext, IAsyncEnumerable<TResponse>> call)
        where TRequest : notnull =>
        options.WithReads || authorizer.IsOn ? LogStreamAsync(method, request, context, call, isChange: false) : call(request, context);

    /// <summary>Runs an administrative call with a streamed response. The call is logged when the response ends.</summary>
    public IAsyncEnumerable<TResponse> ChangeStreamAsync<TRequest, TResponse>(string method, TRequest request, CallContext context, Func<TRequest, CallContext, IAsyncEnumerable<TResponse>> call)
        where TRequest : notnull => LogStreamAsync(method, request, context, call, isChange: true);

    /// <summary>Runs a request of the node itself. A failure is not logged, because the node retries the request.</summary>
    public async ValueTask<TResponse> RunForNodeAsync<TResponse>(InternalRaftRequest request, CallContext context, Func<ValueTask<TResponse>> call)
    {
        (string method, object? subject) = request switch
        {
            { LeaseRevoke: { } revoke } => ("LeaseRevoke", revoke),
            { Compaction: { } compaction } => ("Compact", compaction),
            { Alarm: { } alarm } => ("Alarm", (object?)alarm),
            _ => ("", null),
        };
        long leaseKeys = subject is LeaseRevokeRequest expired ? stateMachine.Leases.Lookup(expired.ID, 0, withKeys: false)?.KeyCount ?? 0 : 0;
        TResponse response = await call();
        if (subject is not null)
        {
            Write(method, "", subject, response, context, null, leaseKeys);
        }

        return response;
    }

    /// <summary>Logs a completed read if reads are logged or its caller was rejected.</summary>
    /// <param name="result">A value that <see cref="AuditResult"/> returned.</param>
    /// <param name="error">The message of etcd's error; empty if there was no error.</param>
    /// <param name="revision">The revision that was read; 0 for a call that reads no revision.</param>
    /// <param name="response">The response of a successful call. It tells which branch a transaction chose.</param>
    public void AddRead(string method, object request, CallContext context, string result, string error, long revision, object? response = null)
    {
        // An open page repeats its reads. A failed one has shown nothing, and the user has not attempted it.
        if (context.IsAutomatic && result != AuditResult.Ok)
        {
            return;
        }

        if (options.WithReads || AuditResult.IsCallerRejected(result))
        {
            WriteRead(method, request, response, context, result, error, revision);
        }
    }

    /// <summary>Runs a check of the caller's identity. The check is logged only if the caller is rejected.</summary>
    public async ValueTask<TResponse> CheckCallerAsync<TResponse>(string method, CallContext context, Func<CallContext, ValueTask<TResponse>> call)
    {
        try
        {
            return await call(context);
        }
        catch (EtcdException failure) when (FailedLoginOf(context, failure) is { } login)
        {
            Record(() => WriteLogin(method, login, context, failure));
            throw;
        }
        catch (EtcdException failure) when (AuditResult.IsCallerRejected(AuditResult.Of(failure)))
        {
            AddRead(method, method, context, AuditResult.Of(failure), failure.Message, 0);
            throw;
        }
    }

    /// <summary>A member that catches up during a call knows the caller only afterwards.</summary>
    private string UserAfterCall(string before, CallContext context) => before.Length > 0 ? before : UserOf(context);

    private async ValueTask<TResponse> LogReadAsync<TRequest, TResponse>(string method, TRequest request, CallContext context, Func<TRequest, CallContext, ValueTask<TResponse>> call)
        where TRequest : notnull
    {
        try
        {
            TResponse response = await call(request, context);
            AddRead(method, request, context, AuditResult.Ok, "", KeySubjects.RevisionOf(response, 0), response);
            return response;
        }
        catch (Exception failure)
        {
            AddRead(method, request, context, AuditResult.Of(failure), MessageOf(failure), 0);
            throw;
        }
    }

    private async IAsyncEnumerable<TResponse> LogStreamAsync<TRequest, TResponse>(
        string method, TRequest request, CallContext context, Func<TRequest, CallContext, IAsyncEnumerable<TResponse>> call, bool isChange, [EnumeratorCancellation] CancellationToken cancellation = default)
        where TRequest : notnull
    {
        string user = isChange ? UserOf(context) : "";
        bool isLogged = false;
        await using IAsyncEnumerator<TResponse> parts = call(request, context).GetAsyncEnumerator(cancellation);
        try
        {
            while (await MoveNextAsync())
            {
                if (!isChange && !isLogged)
                {
                    Log(null);
                }

                yield return parts.Current;
            }

            Log(null);
        }
        finally
        {
            // If the call is not logged yet, the client stopped reading before the end of the response.
            Log(new OperationCanceledException());
        }

        async ValueTask<bool> MoveNextAsync()
        {
            try
            {
                return await parts.MoveNextAsync();
            }
            catch (Exception failure)
            {
                Log(failure);
                throw;
            }
        }

        void Log(Exception? failure)
        {
            if (isLogged)
            {
                return;
            }

            isLogged = true;
            if (isChange)
            {
                Write(method, UserAfterCall(user, context), request, null, context, failure, 0);
            }
            else
            {
                AddRead(method, request, context, AuditResult.Of(failure), MessageOf(failure), 0);
            }
        }
    }

    private void WriteRead(
        string method, object request, object? response, CallContext context, string result, string error, long revision) => Record(() =>
    {
        AuditLine line = Begin(method, UserOf(context), context);
        WriteSubject(line, request, response, 0);
        End(line, revision, result, error);
    });

    private void Write(string method, string user, object request, object? response, CallContext context, Exception? failure, long leaseKeys)
    {
        if (request is AuthenticateRequest login)
        {
            Record(() => WriteLogin(method, login, context, failure));
            return;
        }

        Record(() =>
        {
            if (context.RunStep is null || request is not TxnRequest step)
            {
                WriteLine(request, response);
                return;
            }

            foreach ((TxnRequest part, TxnResponse? results) in TxnSubject.DivideStep(step, response as TxnResponse))
            {
                WriteLine(part, results);
            }
        });

        void WriteLine(object subject, object? result)
        {
            AuditLine line = Begin(method, user, context);
            line.Text("note", context.Note);
            WriteSubject(line, subject, result, leaseKeys);
            End(line, KeySubjects.RevisionOf(result, leaseKeys), AuditResult.Of(failure), MessageOf(failure));
        }
    }

    /// <summary>
    /// Creates and queues a line. The call has already ended, so a failure here, such as a store that is being closed, must not change the call's result.
    /// </summary>
    private void Record(Action write)
    {
        try
        {
            write();
        }
#pragma warning disable CA1031 // After any exception the line is counted as lost, and the call continues.
        catch (Exception)
#pragma warning restore CA1031
        {
            log.CountLostLine();
        }
    }

    /// <summary>Writes only names of existing users, because people type their password into the wrong field.</summary>
    private void WriteLogin(string method, AuthenticateRequest login, CallContext context, Exception? failure)
    {
        bool isKnown = auth.State.FindUser(login.Name) is not null;
        AuditLine line = Begin(method, failure is null ? login.Name : "", context);
        line.Text("name", isKnown ? login.Name : "");
        line.Text("token_name", failure is null ? authorizer.TokenNameOf(login.Password) : "");
        WriteExpiredToken(line, authorizer.ExpiredTokenOf(context.Token) is null ? login.Password : null);
        if (!isKnown)
        {
            line.Switch("unknown_name", true);
        }

        End(line, 0, AuditResult.Of(failure), MessageOf(failure));
    }

    private AuditLine Begin(string method, string user, CallContext context)
    {
        var line = AuditLine.Begin(time.GetUtcNow());
        CallOrigin? origin = context.Origin;
        line.Text("user", user);
        line.Text("token", authorizer.TokenNameOf(context.Token));
        WriteExpiredToken(line, context.Token);
        if (keepsAddresses)
        {
            line.Text("address", origin is { Address.Length: > 0 } ? origin.Address : ClientAddress.WithoutPort(context.Peer));
        }

        line.Text("way", context.Api ?? (origin is null ? "" : ChangeWords.Of(origin.Way)));
        line.Text("client", origin?.Client ?? "");
        line.Text("method", method);
        return line;
    }

    private void WriteExpiredToken(AuditLine line, string? text)
    {
        if (authorizer.ExpiredTokenOf(text) is { } token)
        {
            line.Text("expired_token", token.Name);
            line.Text("token_user", token.User);
        }
    }

    private void WriteSubject(AuditLine line, object request, object? response, long leaseKeys)
    {
        if (!KeySubjects.TryWrite(line, request, response, leaseKeys, revisions) && !AdminSubjects.TryWrite(line, request, response))
        {
            QuerySubjects.Write(line, request);
        }
    }

    private void End(AuditLine line, long revision, string result, string error)
    {
        if (revision > 0)
        {
            line.Number("revision", revision);
        }

        line.Text("result", result);
        line.Text("error", error);
        log.Add(line.End());
    }

    /// <summary>Returns the user of the token or the certificate; empty for a call without either.</summary>
    private string UserOf(CallContext context) =>
        authorizer.NameOf(context) is { Length: > 0 } user ? user : authorizer.IsAuthenticationEnabled ? "" : context.CertificateUser ?? "";

    /// <summary>Returns the login of Basic authentication if its password was wrong or there were too many attempts; otherwise null.</summary>
    private static AuthenticateRequest? FailedLoginOf(CallContext context, EtcdException failure) =>
        (failure.Error == EtcdErrors.AuthFailed || FailedLogins.IsThrottle(failure.Error))
        && BasicCredentials.Parse(context.Token) is { } credentials
            ? new AuthenticateRequest { Name = credentials.Name }
            : null;

    /// <summary>Whether this request only reads, although other requests of its method change something.</summary>
    private static bool IsRead(object request) => request switch
    {
        TxnRequest txn => TxnKind.IsReadOnly(txn),
        AlarmRequest alarm => alarm.Action == AlarmRequest.Types.AlarmAction.Get,
        DowngradeRequest downgrade => downgrade.Action == DowngradeRequest.Types.DowngradeAction.Validate,
        _ => false,
    };

    private static bool HasChanged(object? response) => response switch
    {
        DeleteRangeResponse delete => delete.Deleted > 0,
        TxnResponse txn => TxnSubject.HasChanges(txn),
        _ => true,
    };

    /// <summary>Returns the message of an etcd error. Omits the messages of unexpected exceptions, because they may contain secrets.</summary>
    private static string MessageOf(Exception? failure) => failure is EtcdException error ? error.Message : "";
}

/// <summary>Writes the subject of queries of the dashboard and the REST API, without the text of a search, which may be a value.</summary>
internal static class QuerySubjects
{
    public static void Write(AuditLine line, object request)
    {
        switch (request)
        {
            case KeyRevisionsQuery key:
                line.Key("key", key.Key.Span);
                break;
            case ChangesQuery { IsSingleKey: true } changes:
                line.Key("key", changes.Prefix.Span);
                break;
            case AccessQuery access:
                line.Text("name", access.User);
                line.Key("key", access.Key.Span);
                line.Key("range_end", access.RangeEnd.Span);
                break;
            case FolderLimit limit:
                line.Key("prefix", limit.Folder.Span);
                line.Number("max_bytes", limit.MaxBytes);
                line.Number("max_writes_per_second", limit.MaxWritesPerSecond);
                line.Switch("reports_only", limit.ReportsOnly);
                break;
            case BackupQuery backup:
                line.Text("name", backup.Name);
                line.Key("prefix", backup.Prefix.Span);
                break;
            case ClusterLogQuery { MemberId: > 0 } log:
                line.Id("member", log.MemberId);
                break;
            default:
                line.Key("prefix", PrefixOf(request).Span);
                break;
        }
    }

    private static ReadOnlyMemory<byte> PrefixOf(object request) => request switch
    {
        FolderQuery folder => folder.Prefix,
        ChangesQuery changes => changes.Prefix,
        RevisionDiffQuery comparison => comparison.Prefix,
        SpaceQuery space => space.Prefix,
        FindQuery search => search.Prefix,
        PreviewQuery preview => preview.CommonPrefix,
        BusiestQuery busiest => busiest.Prefix,
        QueueQuery queues => queues.Prefix,
        _ => default,
    };
}

/// <summary>The result of a call in the audit log: the name of its error in <see cref="EtcdErrors"/>, or "ok".</summary>
internal static class AuditResult
{
    public const string Ok = "ok";

    /// <summary>The caller disconnected or timed out. The request may still have been carried out.</summary>
    private const string Canceled = "Canceled";

    private static readonly FrozenDictionary<string, string> ErrorNames = typeof(EtcdErrors).GetFields(BindingFlags.Public | BindingFlags.Static)
        .Select(field => (field.Name, Error: (EtcdError)field.GetValue(null)!))
        .ToFrozenDictionary(error => error.Error.Message, error => error.Name, StringComparer.Ordinal);

    private static readonly FrozenSet<string> CallerErrors =
        new[] { nameof(EtcdErrors.PermissionDenied), nameof(EtcdErrors.InvalidAuthToken), nameof(EtcdErrors.UserEmpty), nameof(EtcdErrors.AuthFailed) }.ToFrozenSet(StringComparer.Ordinal);

    /// <summary>Errors that are not in <see cref="EtcdErrors"/> get the name of their code; unexpected exceptions are Internal.</summary>
    public static string Of(Exception? failure) => failure switch
    {
        null => Ok,
        EtcdException error => Of(error.Error),
        OperationCanceledException => Canceled,
        _ => nameof(StatusCode.Internal),
    };

    /// <summary>Compares messages, because some calls return the message of an error with another code, as in etcd.</summary>
    public static string Of(EtcdError error) => ErrorNames.GetValueOrDefault(error.Message) ?? error.Code.ToString();

    /// <summary>
    /// Returns the result of a watch from its first response. If the watch was rejected, the reason in the response has the format of etcd's client.
    /// </summary>
    public static string OfWatch(WatchResponse firstResponse)
    {
        const string TextMarker = " desc = ";
        int textIndex = firstResponse.CancelReason.IndexOf(TextMarker, StringComparison.Ordinal);
        return !firstResponse.Canceled ? Ok : Of(new EtcdError(StatusCode.Canceled, textIndex < 0 ? firstResponse.CancelReason : firstResponse.CancelReason[(textIndex + TextMarker.Length)..]));
    }

    /// <summary>Whether a call was rejected because of its caller: the login, the token or the permissions.</summary>
    public static bool IsCallerRejected(string result) => CallerErrors.Contains(result);
}

/// <summary>A response that is not a protobuf message, but has a header with the revision.</summary>
internal interface IAuditedResponse
{
    ResponseHeader Header { get; }
}
