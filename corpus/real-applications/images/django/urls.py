from django.contrib.auth.models import User
from django.http import JsonResponse
from django.urls import include, path


def users(request):
    return JsonResponse(list(User.objects.values('username', 'email', 'emailaddress__email', 'emailaddress__primary')), safe=False)


urlpatterns = [path('accounts/', include('allauth.urls')), path('_allauth/', include('allauth.headless.urls')), path('users', users)]
