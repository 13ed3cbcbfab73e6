using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Services.Credentials;

/// <summary>
/// Users and roles. Every request except the status goes through the log, including reads. Requests that need root are authorized here and again when they are
/// applied. Entries in the log never contain a password: they contain its hash, and for a login the fingerprint of the token.
/// </summary>
internal sealed class AuthService(
    EtcdStateMachine stateMachine,
    AuthStore auth,
    Proposer proposer,
    ReadIndexCoordinator reads,
    ResponseHeaders headers,
    LearnerGuard learnerGuard,
    Authorizer authorizer,
    PasswordChecker passwords,
    Logins logins,
    NamedTokens namedTokens,
    ITokenFormat tokens,
    LocalSessions sessions) : IAuthService
{
    public ValueTask<AuthEnableResponse> EnableAsync(AuthEnableRequest request, CallContext context) =>
        RunRootRequestAsync(new InternalRaftRequest { AuthEnable = request }, static (AuthEnableResponse response) => response.Header, context);

    public ValueTask<AuthDisableResponse> DisableAsync(AuthDisableRequest request, CallContext context) =>
        RunRootRequestAsync(new InternalRaftRequest { AuthDisable = request }, static (AuthDisableResponse response) => response.Header, context);

    /// <summary>
    /// Every caller may read the status, because programs that issue tokens themselves need the auth revision before they have a valid token. Does not go
    /// through the log.
    /// </summary>
    public async ValueTask<AuthStatusResponse> StatusAsync(AuthStatusRequest request, CallContext context)
    {
        await learnerGuard.RequireVoterAsync(context);
        await authorizer.IdentifyAsync(context);
        await reads.WaitAsync(context);
        AuthState state = auth.State;
        return new AuthStatusResponse { Header = headers.At(stateMachine.Kv.CurrentRevision), Enabled = state.IsEnabled, AuthRevision = state.Revision };
    }

    public async ValueTask<AuthenticateResponse> AuthenticateAsync(AuthenticateRequest request, CallContext context)
    {
        await learnerGuard.RequireVoterAsync(context);
        await reads.WaitAsync(context);
        if (auth.IsEnabled && await namedTokens.VerifyAsync(request.Password, request.Name, context) is not null)
        {
            // The named token is its own session. So the session has its limits and ends with it, whatever --auth-token says.
            return new AuthenticateResponse { Header = headers.At(stateMachine.Kv.CurrentRevision), Token = request.Password };
        }

        while (true)
        {
            AuthState state = auth.State;
            await CheckPasswordAsync(state, request, context);
            if (context is { IsFromPage: true, AcceptsLocalState: true } && !sessions.HasLeader)
            {
                var localResponse = new AuthenticateResponse { Header = new ResponseHeader(), Token = sessions.Begin(state.FindUser(request.Name)!) };
                headers.Fill(localResponse.Header);
                return localResponse;
            }

            TokenDraft draft = tokens.Begin();
            var entry = new InternalRaftRequest { Authenticate = new InternalAuthenticateRequest { Name = request.Name, SimpleToken = draft.Fingerprint } };
            AuthenticateResponse response = await proposer.ProposeAsync<AuthenticateResponse>(entry, context);
            if (state.Revision != auth.State.Revision)
            {
                // The password may have changed since it was checked.
                continue;
            }

            string index = response.Token[(response.Token.LastIndexOf('.') + 1)..];
            response.Token = tokens.Finish(draft, index, request.Name, state.Revision, state.FindUser(request.Name)!.Password.Span);
            headers.Fill(response.Header);
            return response;
        }
    }

    public async ValueTask<AuthUserAddResponse> UserAddAsync(AuthUserAddRequest request, CallContext context)
    {
        await learnerGuard.RequireProposerAsync(context);
        await authorizer.RequireRootAsync(context);
        var userAdd = new AuthUserAddRequest { Name = request.Name, Options = request.Options };
        if (request.Options is not { NoPassword: true })
        {
            userAdd.HashedPassword = await passwords.HashAsync(request.Password, context.Cancellation);
        }

        return await ProposeAsync(new InternalRaftRequest { AuthUserAdd = userAdd }, static (AuthUserAddResponse response) => response.Header, context);
    }

    public ValueTask<AuthUserGetResponse> UserGetAsync(AuthUserGetRequest request, CallContext context) =>
        RunUserRequestAsync(new InternalRaftRequest { AuthUserGet = request }, static (AuthUserGetResponse response) => response.Header, context);

    public ValueTask<AuthUserListResponse> UserListAsync(AuthUserListRequest request, CallContext context) =>
        RunRootRequestAsync(new InternalRaftRequest { AuthUserList = request }, static (AuthUserListResponse response) => response.Header, context);

    public ValueTask<AuthUserDeleteResponse> UserDeleteAsync(AuthUserDeleteRequest request, CallContext context) =>
        RunRootRequestAsync(new InternalRaftRequest { AuthUserDelete = request }, static (AuthUserDeleteResponse response) => response.Header, context);

    public async ValueTask<AuthUserChangePasswordResponse> UserChangePasswordAsync(AuthUserChangePasswordRequest request, CallContext context)
    {
        await learnerGuard.RequireProposerAsync(context);
        await authorizer.RequireRootAsync(context);
        var change = new AuthUserChangePasswordRequest { Name = request.Name };
        if (request.Password.Length > 0)
        {
            change.HashedPassword = await passwords.HashAsync(request.Password, context.Cancellation);
        }
        else if (request.HashedPassword.Length > 0)
        {
            change.HashedPassword = PasswordHash.IsValidBase64(request.HashedPassword)
                ? request.HashedPassword
                : throw new EtcdException(StatusCode.InvalidArgument, "etcdserver: hashedPassword is not a bcrypt hash in base64");
        }

        return await ProposeAsync(
            new InternalRaftRequest { AuthUserChangePassword = change }, static (AuthUserChangePasswordResponse response) => response.Header, context);
    }

    public ValueTask<AuthUserGrantRoleResponse> UserGrantRoleAsync(AuthUserGrantRoleRequest request, CallContext context) =>
        RunRootRequestAsync(new InternalRaftRequest { AuthUserGrantRole = request }, static (AuthUserGrantRoleResponse response) => response.Header, context);

    public ValueTask<AuthUserRevokeRoleResponse> UserRevokeRoleAsync(AuthUserRevokeRoleRequest request, CallContext context) =>
        RunRootRequestAsync(new InternalRaftRequest { AuthUserRevokeRole = request }, static (AuthUserRevokeRoleResponse response) => response.Header, context);

    public ValueTask<AuthRoleAddResponse> RoleAddAsync(AuthRoleAddRequest request, CallContext context) =>
        RunRootRequestAsync(new InternalRaftRequest { AuthRoleAdd = request }, static (AuthRoleAddResponse response) => response.Header, context);

    public ValueTask<AuthRoleGetResponse> RoleGetAsync(AuthRoleGetRequest request, CallContext context) =>
        RunUserRequestAsync(new InternalRaftRequest { AuthRoleGet = request }, static (AuthRoleGetResponse response) => response.Header, context);

    public ValueTask<AuthRoleListResponse> RoleListAsync(AuthRoleListRequest request, CallContext context) =>
        RunRootRequestAsync(new InternalRaftRequest { AuthRoleList = request }, static (AuthRoleListResponse response) => response.Header, context);

    public ValueTask<AuthRoleDeleteResponse> RoleDeleteAsync(AuthRoleDeleteRequest request, CallContext context) =>
        RunRootRequestAsync(new InternalRaftRequest { AuthRoleDelete = request }, static (AuthRoleDeleteResponse response) => response.Header, context);

    public ValueTask<AuthRoleGrantPermissionResponse> RoleGrantPermissionAsync(AuthRoleGrantPermissionRequest request, CallContext context) =>
        RunRootRequestAsync(new InternalRaftRequest { AuthRoleGrantPermission = request }, static (AuthRoleGrantPermissionResponse response) => response.Header, context);

    public ValueTask<AuthRoleRevokePermissionResponse> RoleRevokePermissionAsync(AuthRoleRevokePermissionRequest request, CallContext context) =>
        RunRootRequestAsync(new InternalRaftRequest { AuthRoleRevokePermission = request }, static (AuthRoleRevokePermissionResponse response) => response.Header, context);

    private async ValueTask CheckPasswordAsync(AuthState state, AuthenticateRequest request, CallContext context)
    {
        if (!state.IsEnabled)
        {
            throw new EtcdException(EtcdErrors.AuthNotEnabled);
        }

        if (!await logins.VerifyAsync(state, request.Name, request.Password, context))
        {
            throw new EtcdException(EtcdErrors.AuthFailed);
        }
    }

    /// <summary>Proposes a request that only root may make.</summary>
    private async ValueTask<TResponse> RunRootRequestAsync<TResponse>(InternalRaftRequest entry, Func<TResponse, ResponseHeader> headerOf, CallContext context)
        where TResponse : class, IMessage
    {
        await learnerGuard.RequireProposerAsync(context);
        await authorizer.RequireRootAsync(context);
        return await ProposeAsync(entry, headerOf, context);
    }

    /// <summary>Proposes a request that every user may make. When it is applied, the state machine checks which users and roles the caller may see.</summary>
    private async ValueTask<TResponse> RunUserRequestAsync<TResponse>(InternalRaftRequest entry, Func<TResponse, ResponseHeader> headerOf, CallContext context)
        where TResponse : class, IMessage
    {
        await learnerGuard.RequireProposerAsync(context);
        await authorizer.RequireUnlimitedAsync(context);
        return await ProposeAsync(entry, headerOf, context);
    }

    private async ValueTask<TResponse> ProposeAsync<TResponse>(InternalRaftRequest entry, Func<TResponse, ResponseHeader> headerOf, CallContext context)
        where TResponse : class, IMessage
    {
        TResponse response = await proposer.ProposeAsync<TResponse>(entry, context);
        headers.Fill(headerOf(response));
        return response;
    }
}
