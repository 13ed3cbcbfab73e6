using Microsoft.AspNetCore.Components;

namespace WebEtcd.Dashboard.Calls;

/// <summary>
/// Whether lists show secrets. The choice holds for the page on which it was made: another page, a reload and a shared link hide them again.
/// </summary>
internal sealed class SecretsChoice(NavigationManager navigation)
{
    // Compared at each use, because a new page reads its values before the old one is disposed.
    private volatile string? _shownOnPage;

    public event Action? Toggled;

    public bool AreShown => _shownOnPage is { } page && page == CurrentPage;

    private string CurrentPage => navigation.Uri.Split('?', '#')[0];

    public void Toggle()
    {
        _shownOnPage = AreShown ? null : CurrentPage;
        Toggled?.Invoke();
    }

    /// <summary>Forgets the choice of a page that the user has left, so that a return to it shows no secrets.</summary>
    public void ForgetOtherPage() => _shownOnPage = AreShown ? _shownOnPage : null;
}
