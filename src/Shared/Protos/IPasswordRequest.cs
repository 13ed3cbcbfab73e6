namespace WebEtcd.Shared.Protos;

/// <summary>A request with a password in clear text.</summary>
public interface IPasswordRequest
{
    string Password { get; set; }
}

public sealed partial class AuthenticateRequest : IPasswordRequest;

public sealed partial class AuthUserAddRequest : IPasswordRequest;

public sealed partial class AuthUserChangePasswordRequest : IPasswordRequest;
