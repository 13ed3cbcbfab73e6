using System.Text;

namespace WebEtcd.Dashboard.Pages.Users;

/// <summary>A new password, typed twice. It is only in the memory of the page, until it is used or the form is closed.</summary>
internal sealed class NewPassword
{
    /// <summary>The limit of bcrypt.</summary>
    private const int MaxBytes = 72;

    public string First { get; set; } = "";

    public string Second { get; set; } = "";

    /// <summary>An error message; null if the password can be used.</summary>
    public string? Problem =>
        First.Length == 0 ? "Enter a password."
        : Encoding.UTF8.GetByteCount(First) > MaxBytes ? $"A password has at most {MaxBytes} bytes. Choose a shorter one."
        : First != Second ? "The passwords do not match."
        : null;

    public void Forget()
    {
        First = "";
        Second = "";
    }
}
